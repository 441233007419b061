using Gossip.Primitives;

namespace Gossip;

/// <summary>Thrown when a node's options are not valid. The message lists each problem and what to change.</summary>
public sealed class GossipOptionsException : GossipException
{
    /// <summary>Creates the exception.</summary>
    /// <param name="failures">One message for each problem, which says what to change.</param>
    public GossipOptionsException(IReadOnlyList<string> failures)
        : base("The gossip options are not valid:" + string.Concat((failures ?? []).Select(failure => Environment.NewLine + "- " + failure))) =>
        Failures = failures ?? [];

    /// <summary>One message for each problem, which says what to change.</summary>
    public IReadOnlyList<string> Failures { get => ExceptionText.Split(Get("")); private init => Set(ExceptionText.Join(value)); }
}
