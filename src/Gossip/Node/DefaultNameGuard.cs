using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Node;

/// <summary>
/// Keeps two programs from sharing a cache, a key ring or hubs by accident. Programs without settings find each other on loopback, so each announces its name
/// for each such part. Separating them in silence would be wrong too, because a removal would miss the other's copy.
/// </summary>
internal sealed class DefaultNameGuard(string program, IReadOnlyList<string> parts)
{
    private const string KeyPrefix = "gossip.unnamed.";

    /// <summary>The id that Orleans gives a cluster and a service by default.</summary>
    private const string OrleansDefault = "default";

    /// <summary>The metadata of a local member arrives within milliseconds, unless that member hangs.</summary>
    private static readonly TimeSpan MetadataTimeout = TimeSpan.FromSeconds(5);

    private static readonly GossipOptions Defaults = new();

    /// <summary>Whether nothing in the options says with whom the node should share.</summary>
    public static bool AppliesTo(GossipOptions options)
    {
        var hasNames = options.ApplicationName is not null || options.ClusterName != Defaults.ClusterName || options.ServiceId is not ("" or OrleansDefault);
        return !hasNames && !options.HasSecret && options.GuessesSeeds();
    }

    public void Announce(GossipOptions options)
    {
        foreach (var part in parts)
        {
            options.Metadata[KeyPrefix + part] = program;
        }
    }

    /// <summary>Throws if a member that a starting node has found is another program with one of these parts.</summary>
    public async Task ThrowIfOtherProgramAsync(ObservableValue<ClusterView> views, TimeProvider time, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(MetadataTimeout, time);
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        Task known = views.WaitForAsync(static view => !view.Present.Any(static member => member.LacksMetadata), wait.Token);
        await known.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        ThrowIfOtherProgram(views.Current.Present);
    }

    /// <exception cref="GossipOptionsException">One of the members is another program with one of these parts.</exception>
    public void ThrowIfOtherProgram(IEnumerable<ClusterMember> members)
    {
        foreach (var member in members)
        {
            foreach (var part in parts)
            {
                if (member.Metadata.TryGet(KeyPrefix + part, out string? other) && other != program)
                {
                    throw new GossipOptionsException([Describe(part, UntrustedText.Quote(other), member)]);
                }
            }
        }
    }

    private string Describe(string part, string other, ClusterMember member) =>
        $"The program '{program}' would share its {part} with '{other}' at {member.Address}, because neither has any gossip settings. If they are "
        + "unrelated, give this one its own Gossip:ClusterName (with Orleans, Orleans:ClusterId). If they should share, give both the same "
        + "Gossip:ApplicationName.";
}
