namespace Gossip.Simulation;

/// <summary>Reports a broken rule.</summary>
internal sealed class ViolationException(string rule, string message) : Exception($"{rule}: {message}")
{
    /// <summary>The name of the rule.</summary>
    public string Rule { get; } = rule;
}
