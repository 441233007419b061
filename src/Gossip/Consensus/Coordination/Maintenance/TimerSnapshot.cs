using System.Collections.Immutable;
using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>The state of a coordinator's <see cref="LeaseTimers"/> and <see cref="ExpiryClock"/> at the start of a round, for the next coordinator.</summary>
/// <param name="Clock">The time on the register's clock.</param>
/// <param name="Paused">How long a successor has granted no locks.</param>
/// <param name="Silences">For some leases, the time since their last renewal. All other leases get their full time again.</param>
internal sealed record TimerSnapshot(TimeSpan Clock, TimeSpan Paused, ImmutableArray<(long Lease, TimeSpan Silence)> Silences)
{
    private const int ClockField = 1;
    private const int PausedField = 2;
    private const int LeaseField = 3;

    /// <summary>Belongs to the <see cref="LeaseField"/> before it.</summary>
    private const int SilenceField = 4;

    /// <summary>The limit of all times in a timer snapshot, so that no sum of them overflows.</summary>
    public const long MaxTicks = long.MaxValue / 8;

    public byte[] Encode() => WireEncoding.Encode(
        this,
        static (ref WireWriter writer, TimerSnapshot metadata) =>
        {
            writer.Number(ClockField, (ulong)metadata.Clock.Ticks);
            writer.Number(PausedField, (ulong)metadata.Paused.Ticks);
            foreach (var (lease, silence) in metadata.Silences)
            {
                writer.Number(LeaseField, (ulong)lease);
                writer.Number(SilenceField, (ulong)silence.Ticks);
            }
        });

    /// <summary>Decodes a timer snapshot. Returns null if it is malformed.</summary>
    public static TimerSnapshot? Read(ReadOnlySpan<byte> bytes)
    {
        ulong clock = 0, paused = 0, lease = 0, silence = 0;
        var silences = ImmutableArray.CreateBuilder<(long, TimeSpan)>();
        var reader = new WireReader(bytes);
        while (silence <= MaxTicks && reader.Next())
        {
            switch (reader.Field)
            {
                case ClockField:
                    reader.Read(ref clock);
                    break;
                case PausedField:
                    reader.Read(ref paused);
                    break;
                case LeaseField:
                    reader.Read(ref lease);
                    break;
                case SilenceField:
                    reader.Read(ref silence);
                    silences.Add(((long)lease, TimeSpan.FromTicks((long)silence)));
                    break;
            }
        }

        return reader.Malformed || (clock | paused | silence) > MaxTicks
            ? null
            : new TimerSnapshot(TimeSpan.FromTicks((long)clock), TimeSpan.FromTicks((long)paused), silences.ToImmutable());
    }
}
