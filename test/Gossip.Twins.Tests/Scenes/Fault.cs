using System.Globalization;

namespace Gossip.Twins.Tests;

/// <summary>A fault with its length and the index of the silo that it hits. Its text is <c>KIND[-SECONDS[-SILO]]</c>.</summary>
internal sealed record Fault(FaultKind Kind, int Seconds = 0, int Victim = 0)
{
    public TimeSpan Length => TimeSpan.FromSeconds(Seconds);

    /// <summary>Whether the fault itself starts or ends silos.</summary>
    public bool ChangesSilos => Kind is FaultKind.Crash or FaultKind.CrashContainer or FaultKind.Restart or FaultKind.Lose
        or FaultKind.DatabaseDown or FaultKind.DatabaseSlow
        or FaultKind.Join or FaultKind.JoinBlocked or FaultKind.WrongKey or FaultKind.PortInUse or FaultKind.StopBlocked or FaultKind.StopAll;

    public static Fault Parse(string text)
    {
        var parts = text.Split('-');
        var kind = Enum.Parse<FaultKind>(parts[0], ignoreCase: true);
        var numbers = parts.Skip(1).Select(static part => int.Parse(part, CultureInfo.InvariantCulture)).ToList();
        return new Fault(kind, numbers.ElementAtOrDefault(0), numbers.ElementAtOrDefault(1));
    }

    public override string ToString() => $"{Kind}-{Seconds}-{Victim}";
}
