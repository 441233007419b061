using System.Globalization;

namespace Gossip.Twins.Tests;

internal enum NetworkKind
{
    Plain,
    NoUdp,
    Sidecars,
    SidecarsNoUdp,
}

/// <summary>A cluster, and the faults that it suffers one after the other. Its text is <c>CLUSTERING,SILOS,NETWORK,FAULT...</c>.</summary>
internal sealed record TwinScene(Way Way, int Silos, NetworkKind Network, IReadOnlyList<Fault> Faults)
{
    /// <summary>How the silos find a lost machine. The scene's text does not say that either.</summary>
    public DetectionSetup Detection { get; init; } = DetectionSetup.Defaults;

    public bool HasUdp => Network is NetworkKind.Plain or NetworkKind.Sidecars;

    public bool HasSidecars => Network is NetworkKind.Sidecars or NetworkKind.SidecarsNoUdp;

    /// <summary>Gets the idle time after which the router forgets a connection, if it does.</summary>
    public TimeSpan? ForgetsAfter => Faults.FirstOrDefault(static fault => fault.Kind == FaultKind.Forget)?.Length;

    public static TwinScene Parse(string text)
    {
        if (text.Split(',') is not [var way, var silos, var network, .. var faults])
        {
            throw new FormatException($"'{text}' is no scene. Write one like Beside,3,Plain,Freeze-25.");
        }

        return new TwinScene(
            Enum.Parse<Way>(way, ignoreCase: true),
            int.Parse(silos, CultureInfo.InvariantCulture),
            Enum.Parse<NetworkKind>(network, ignoreCase: true),
            [.. faults.Select(Fault.Parse)]);
    }

    public override string ToString() => string.Join<object>(',', [Way, Silos, Network, .. Faults]);
}
