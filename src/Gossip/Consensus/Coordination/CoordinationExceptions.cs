namespace Gossip;

/// <summary>
/// Thrown when an operation on locks or the store was not completed, usually because no majority of the voters answered in time. The message names
/// the cause, such as the members that did not answer.
/// </summary>
public sealed class CoordinationUnavailableException : GossipException
{
    /// <summary>Creates the exception.</summary>
    public CoordinationUnavailableException(string message, bool mayHaveHappened)
        : base(message) => MayHaveHappened = mayHaveHappened;

    /// <summary>
    /// Whether the operation may have taken effect, or may still do so. False for reads, and for operations that will certainly never be applied.
    /// </summary>
    public bool MayHaveHappened { get => Get(missing: true); private init => Set(value); }
}

/// <summary>Thrown when this node no longer holds the lock.</summary>
public sealed class LockLostException : GossipException
{
    /// <summary>Creates the exception.</summary>
    public LockLostException(string name, string reason)
        : base($"The lock '{name}' is lost: {reason} Acquire it again and repeat the work.") => Name = name;

    /// <summary>The name of the lock.</summary>
    public string Name { get => Get(""); private init => Set(value); }
}

/// <summary>Thrown when other requests for the same lock specify a different number of permits (<see cref="LockOptions.Permits"/>).</summary>
public sealed class LockTermsException : GossipException
{
    /// <summary>Creates the exception.</summary>
    public LockTermsException(string name, int permits, int others)
        : base($"The lock '{name}' is requested with {permits} permits, but other requests for it specify {others}. Use the same number on all nodes.") =>
        Name = name;

    /// <summary>The name of the lock.</summary>
    public string Name { get => Get(""); private init => Set(value); }
}
