using Gossip.Paxos;
using Gossip.Tables;

namespace Gossip.Simulation.Registers;

/// <summary>A user of the table, which repeatedly reads it and tries to change a row.</summary>
internal sealed class TableUser(RegisterWorld world, RegisterNode node, NodeClient client, int number)
{
    private const double UpdateChance = 0.6;
    private const double RemoveChance = 0.08;
    private const double ReadOnlyChance = 0.25;
    private static readonly TimeSpan ThinkMax = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(6);

    private int _changes;

    /// <summary>The number of answered changes and reads.</summary>
    public int Answered { get; private set; }

    private int Index => (number * world.Nodes.Count) + node.Index;

    public void Begin() => Think();

    /// <summary>Whether no call is running.</summary>
    public bool IsResting { get; private set; } = true;

    private void Think()
    {
        IsResting = true;
        node.Timers.After(world.Between(TimeSpan.Zero, ThinkMax), Read);
    }

    private void Read()
    {
        if (world.IsResting)
        {
            Think();
            return;
        }

        IsResting = false;
        var operation = world.History.Begin(Index, TableOperationKind.Read, world.Now);
        client.Read(Patience, result =>
        {
            if (result.Status != ClientStatus.Done)
            {
                GiveUp();
                return;
            }

            world.Counts.Count(Happening.Read);
            Answered++;
            var table = LargeTable.Unwrap(result.Value!.State);
            (operation.Ended, operation.Seen) = (world.Now, OneTable.Of(table));
            if (world.Chance(ReadOnlyChance))
            {
                Think();
            }
            else
            {
                Change(table);
            }
        });
    }

    private void Change(TableState table)
    {
        var change = Draw(table, out var operation);
        client.Change(TableFormat.Encode(change), Patience, answer =>
        {
            world.Count(answer.Status == ClientStatus.Forgotten, Happening.Forgotten);
            if (answer.Status != ClientStatus.Done)
            {
                GiveUp();
                return;
            }

            if (!TableFormat.TryReadResult(answer.Result.Span, out var result))
            {
                throw new ViolationException("codec", "a result cannot be read");
            }

            Answered++;
            world.Counts.Count(result.Outcome == TableOutcome.Done ? Happening.Commit : Happening.LostRace);
            (operation.Ended, operation.Result) = (world.Now, result with { Version = OneTable.Of(result.Version) });
            Think();
        });
    }

    private TableChange Draw(TableState table, out TableOperation operation)
    {
        var text = $"{node.Index}.{node.Life}.{number}.{++_changes}";
        if (table.Rows.Count > 0 && world.Chance(RemoveChance))
        {
            var (key, row) = table.Rows.ElementAt(world.Random.Next(table.Rows.Count));
            operation = world.History.Begin(Index, TableOperationKind.Remove, world.Now);
            (operation.Key, operation.RowStamp) = (key, OneTable.Of(row.Stamp));
            return new RemoveRows([(key, row.Stamp)]);
        }

        var value = System.Text.Encoding.UTF8.GetBytes(text);
        if (table.Rows.Count > 0 && world.Chance(UpdateChance))
        {
            var (key, row) = table.Rows.ElementAt(world.Random.Next(table.Rows.Count));
            operation = world.History.Begin(Index, TableOperationKind.Update, world.Now);
            (operation.Key, operation.RowStamp, operation.Value, operation.Expected) = (key, OneTable.Of(row.Stamp), text, OneTable.Of(table.Version));
            return new UpdateRow(table.Version, key, row.Stamp, value, IsTerminal: false);
        }

        operation = world.History.Begin(Index, TableOperationKind.Insert, world.Now);
        var floor = world.Setup.HasFloor ? ClockVersionFloor.At(node.Clock.Wall) : 0;
        (operation.Key, operation.Value, operation.Expected, operation.Floor) = ($"row-{text}", text, OneTable.Of(table.Version), floor);
        return new InsertRow(table.Version, operation.Key, value, IsTerminal: false, floor);
    }

    /// <summary>The outcome of the call stays unknown to this user.</summary>
    private void GiveUp()
    {
        world.Counts.Count(Happening.Unknown);
        Think();
    }
}
