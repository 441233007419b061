using System.Text;
using Gossip.Agreement;
using Gossip.Primitives;
using Gossip.Simulation.Registers;
using Gossip.Tables;

namespace Gossip.Tests.Agreement.Worlds;

/// <summary>A client at one node, that reads the table and adds a row to it, over and over.</summary>
internal sealed class SuccessionClient(AgreementEngines cluster, SuccessionHistory history, int node)
{
    private const double LongestPause = 3;

    private Ticket _ticket;
    private string? _key;
    private int _before;
    private int _rows;
    private double _goesOnAt;

    /// <summary>The latest chosen table that this process start knows.</summary>
    public TableState? Seen { get; private set; }

    public double SucceededAt { get; private set; } = double.MinValue;

    /// <summary>The node stopped, so the result of its call is unknown.</summary>
    public void Forget()
    {
        (_ticket, _key, Seen) = (new Ticket(0), null, null);
    }

    public void Go(double seconds, double patience, SeededRandom random)
    {
        if (_ticket == new Ticket(0))
        {
            if (seconds >= _goesOnAt)
            {
                _before = history.Highest;
                _ticket = cluster.BeginRead(node, patience);
            }

            return;
        }

        var at = cluster.Results.FindIndex(result => result.Ticket == _ticket);
        if (at < 0)
        {
            return;
        }

        var answer = cluster.Results[at];
        cluster.Results.RemoveAt(at);
        SucceededAt = answer.Status == ClientStatus.Done ? seconds : SucceededAt;
        if (_key is null && answer is { Status: ClientStatus.Done, Value.State: TableState table })
        {
            history.Read(table, _before);
            Seen = table;
            _key = $"{node}-{++_rows}";
            _before = history.Highest;
            _ticket = cluster.BeginChange(
                node,
                TableFormat.Encode(new InsertRow(table.Version, _key, Encoding.UTF8.GetBytes(_key), IsTerminal: false, Floor: 0)),
                patience);
            return;
        }

        if (_key is not null && answer.Status == ClientStatus.Done
            && TableFormat.TryReadResult(answer.Result.Span, out var result) && result.Outcome == TableOutcome.Done)
        {
            history.Wrote(_key, result.Version.Number, _before);
        }

        (_ticket, _key, _goesOnAt) = (new Ticket(0), null, seconds + (random.NextDouble() * LongestPause));
    }
}
