using Gossip.Wire;

namespace Gossip;

/// <summary>A snapshot of a node's activity; see <see cref="GossipNode.GetActivityAsync"/>. Totals count from the start of the node.</summary>
public sealed record NodeActivity
{
    private const int SentField = 1;
    private const int ReceivedField = 2;
    private const int ErrorsField = 3;
    private const int WaitingField = 4;
    private const int RunningField = 5;
    private const int HealthField = 6;
    private const int ProbedField = 7;
    private const int RoundTripField = 8;
    private const int TimeField = 9;

    /// <summary>The total number of messages and requests that the node sent, counted once per target.</summary>
    public long MessagesSent { get; init; }

    /// <summary>The total number of messages and requests that the node received.</summary>
    public long MessagesReceived { get; init; }

    /// <summary>The total number of handler calls that threw an exception.</summary>
    public long HandlerErrors { get; init; }

    /// <summary>The number of received messages that are waiting for their handler.</summary>
    public int MessagesWaiting { get; init; }

    /// <summary>The number of handlers that are running.</summary>
    public int HandlersRunning { get; init; }

    /// <summary>The local health score, from 0 (healthy) to 8. See <see cref="GossipNode.GetHealthScoreAsync"/>.</summary>
    public int HealthScore { get; init; }

    /// <summary>The member that the node probed last, or null.</summary>
    public NodeId? Probed { get; init; }

    /// <summary>The round-trip time of the latest probe, or null if the probed member did not answer.</summary>
    public TimeSpan? RoundTrip { get; init; }

    /// <summary>The time of the snapshot by the node's clock, or null if the node's library version does not report it.</summary>
    public DateTimeOffset? Time { get; init; }

    internal byte[] Encode() => WireEncoding.Encode(this, static (ref WireWriter writer, NodeActivity activity) =>
    {
        writer.Number(SentField, (ulong)activity.MessagesSent);
        writer.Number(ReceivedField, (ulong)activity.MessagesReceived);
        writer.Number(ErrorsField, (ulong)activity.HandlerErrors);
        writer.Number(WaitingField, activity.MessagesWaiting);
        writer.Number(RunningField, activity.HandlersRunning);
        writer.Number(HealthField, activity.HealthScore);
        if (activity.Probed is { } probed)
        {
            writer.Id(ProbedField, probed);
        }

        if (activity.RoundTrip is { } roundTrip)
        {
            writer.Number(RoundTripField, (ulong)roundTrip.Ticks);
        }

        writer.Number(TimeField, (ulong)(activity.Time?.UtcTicks ?? 0));
    });

    /// <summary>Reads a reply from untrusted bytes. Returns null when they are malformed.</summary>
    internal static NodeActivity? Read(ReadOnlySpan<byte> source)
    {
        ulong sent = 0, received = 0, errors = 0, roundTrip = ulong.MaxValue, time = 0;
        int waiting = 0, running = 0, health = 0;
        NodeId probed = default;
        var reader = new WireReader(source);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case SentField:
                    reader.Read(ref sent);
                    break;
                case ReceivedField:
                    reader.Read(ref received);
                    break;
                case ErrorsField:
                    reader.Read(ref errors);
                    break;
                case WaitingField:
                    reader.Read(ref waiting);
                    break;
                case RunningField:
                    reader.Read(ref running);
                    break;
                case HealthField:
                    reader.Read(ref health);
                    break;
                case ProbedField:
                    reader.Read(ref probed);
                    break;
                case RoundTripField:
                    reader.Read(ref roundTrip);
                    break;
                case TimeField:
                    reader.Read(ref time);
                    break;
            }
        }

        return reader.Malformed || (sent | received | errors) > long.MaxValue ? null : new NodeActivity
        {
            MessagesSent = (long)sent,
            MessagesReceived = (long)received,
            HandlerErrors = (long)errors,
            MessagesWaiting = waiting,
            HandlersRunning = running,
            HealthScore = health,
            Probed = probed.IsNone ? null : probed,
            RoundTrip = roundTrip <= long.MaxValue ? TimeSpan.FromTicks((long)roundTrip) : null,
            Time = time > 0 && time <= (ulong)DateTime.MaxValue.Ticks ? new DateTimeOffset((long)time, TimeSpan.Zero) : null,
        };
    }
}
