namespace Gossip.Twins.Tests;

/// <summary>One of the ways to find a lost machine, as docs/orleans/failures.md has them.</summary>
internal sealed record DetectionSetup(string Name, params string[] Settings)
{
    public static DetectionSetup Defaults { get; } = new("defaults");

    /// <summary>Orleans' <c>EnableConnectionLivenessCheck = false</c>.</summary>
    public static DetectionSetup OrleansSwitch { get; } = new("switch", $"--{Protocol.IgnoresConnections}=true");

    public static DetectionSetup Recommended { get; } = WithDeathVotes("3s");

    /// <summary>What the manual adds on clients without this library. They would keep a lost one for a minute.</summary>
    public string[] SettingsOfPlainClients => Settings.Length == 0 ? [] : [$"--{Protocol.GatewayRefresh}=00:00:02"];

    /// <summary>Reads <c>defaults</c>, <c>switch</c>, or a time for <c>DeathVotes</c>.</summary>
    public static DetectionSetup Parse(string text) => Array.Find([Defaults, OrleansSwitch], setup => setup.Name == text) ?? WithDeathVotes(text);

    private static DetectionSetup WithDeathVotes(string time) => new(time, $"--Gossip:DeathVotes={time}");
}
