using System.Globalization;

namespace Gossip.Primitives;

/// <summary>Names a call into a state machine. The caller chooses it, and finds it again in the result, which comes later. It never leaves its node.</summary>
/// <param name="Number">Rises with each ticket of one caller.</param>
internal readonly record struct Ticket(long Number)
{
    /// <summary>No call. A caller's first ticket is the next one.</summary>
    public static Ticket None => default;

    public Ticket Next() => new(Number + 1);

    public bool IsAfter(Ticket other) => Number > other.Number;

    public override string ToString() => Number.ToString(CultureInfo.InvariantCulture);
}
