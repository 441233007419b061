namespace Gossip.Messaging;

/// <summary>The rules that <c>UseVersion04Rules</c> turns off, because programs for 0.4 may depend on their absence.</summary>
internal sealed class CompatibilityRules
{
    public const string Setting = nameof(GossipOptions.UseVersion04Rules);

    private CompatibilityRules()
    {
    }

    public static CompatibilityRules Current { get; } = new();

    private static CompatibilityRules Version04 { get; } = new()
    {
        WritesBothForms = false,
        PrefersOrleansForm = false,
        ReachesRelatedHandlers = false,
        CountsSilosWithoutNodes = false,
        StartsSubscribersEarly = false,
    };

    /// <summary>Whether a value gets Orleans' form too, although the common form can hold it.</summary>
    public bool WritesBothForms { get; private init; } = true;

    /// <summary>Whether a reader with Orleans takes that form, although the common form can hold the value.</summary>
    public bool PrefersOrleansForm { get; private init; } = true;

    /// <summary>Whether a value names its own type and its bases, and can reach their handlers.</summary>
    public bool ReachesRelatedHandlers { get; private init; } = true;

    /// <summary>Whether an active silo that gossip has never found is a target.</summary>
    public bool CountsSilosWithoutNodes { get; private init; } = true;

    /// <summary>Whether injected subscribers begin before the silo serves, and not after all hosted services have started.</summary>
    public bool StartsSubscribersEarly { get; private init; } = true;

    public static CompatibilityRules Of(bool useVersion04Rules) => useVersion04Rules ? Version04 : Current;
}
