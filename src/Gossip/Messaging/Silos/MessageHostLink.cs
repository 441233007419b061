using System.ComponentModel;
using Gossip.Engine;
using Gossip.Messaging;
using Gossip.Runtime;

namespace Gossip;

/// <summary>Lets an <see cref="IMessageHost"/> decide which silos get the application's messages. For the Orleans provider, and not for applications.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MessageHostLink
{
    private readonly INodeContext _node;
    private readonly SiloNotices _notices;
    private volatile Tuple<ClusterView, ClusterMember[]>? _silos;
    private volatile string? _membershipFailure;

    internal MessageHostLink(INodeContext node, SiloNotices notices) => (_node, _notices) = (node, notices);

    /// <summary>The members whose silos have neither left nor been declared dead by Orleans. It is the same object until they change.</summary>
    public IReadOnlyList<ClusterMember> Silos => (_node.Silos.View is var view && _silos is { } known && known.Item1 == view
        ? known
        : _silos = new(view, [.. view.Present.Where(static member => member.Role is not (SiloRole.None or SiloRole.Dead))])).Item2;

    /// <inheritdoc cref="SiloRoster.Unreached"/>
    internal IReadOnlyList<string> Unreached => _node.Silos.Unreached;

    /// <summary>Starts the subscriptions that must exist when the silo begins to serve.</summary>
    internal Func<CancellationToken, Task>? BeforeServing { get; set; }

    /// <summary>Gets all forms of a payload as bytes, so that a grain call can carry them. Null if the payload has only the form that it shows.</summary>
    public static byte[]? Pack(MessagePayload payload) => payload.Bundle is { } bundle ? BundleFormat.Encode(bundle).ToArray() : null;

    /// <summary>Reverses <see cref="Pack"/>.</summary>
    public static MessagePayload Unpack(byte[] packed) => BundleFormat.Open(BundleFormat.Kind, packed);

    /// <summary>Creates a target for one silo, which can be the sender's own.</summary>
    /// <param name="address">The value of the silo's metadata key <c>orleans.silo</c>.</param>
    public static Target TargetOf(string address)
    {
        ArgumentException.ThrowIfNullOrEmpty(address);
        return new SingleSilo(address);
    }

    /// <summary>Sets the node's copy of Orleans' membership.</summary>
    /// <param name="states">The state of each silo, by the value of its metadata key <c>orleans.silo</c>. Do not change it afterwards.</param>
    public void Follow(IReadOnlyDictionary<string, MessageHostState> states)
    {
        ArgumentNullException.ThrowIfNull(states);
        _node.Silos.Follow(states);
        _membershipFailure = null;
    }

    /// <summary>Records why Orleans' membership cannot be read, until the next <see cref="Follow"/>.</summary>
    /// <param name="cause">The text of the <see cref="MemberUnreachableException"/> that the application's calls throw while the node knows no silo.</param>
    public void ReportMembershipFailure(string cause)
    {
        ArgumentException.ThrowIfNullOrEmpty(cause);
        _membershipFailure = cause;
    }

    /// <summary>Waits until another silo says that Orleans has declared this silo dead. It repeats that while this silo runs.</summary>
    public Task WaitForDeathNoticeAsync(CancellationToken cancellationToken) => _node.Silos.NextDeathNotice.WaitAsync(cancellationToken);

    /// <summary>Makes all senders wait for this node from now on. Call it just before the silo becomes active. It waits for a silent node for 2 s.</summary>
    public async Task BeginServingAsync(CancellationToken cancellationToken)
    {
        await (BeforeServing?.Invoke(cancellationToken) ?? Task.CompletedTask).ConfigureAwait(false);
        await _node.AnnounceAsync(SiloRules.ServesKey, true, cancellationToken).ConfigureAwait(false);
        await _notices.GiveAsync(isStopping: false, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Makes all senders go on without this node. Call it before the handlers close. It waits for a silent node for 2 s.</summary>
    public Task EndServingAsync(CancellationToken cancellationToken) => _notices.GiveAsync(isStopping: true, cancellationToken);

    internal void LetMembersStandForSilos() => _node.Silos.MembersStandForSilos = true;

    /// <summary>Prevents an empty result, which would say that no silo matches the target.</summary>
    internal void ThrowIfSilosAreUnknown(Target target, int type)
    {
        if (_membershipFailure is { } cause && type >= MessageTypeNumber.Unregistered && !target.IsSingleNode && !_node.Silos.HasSilos)
        {
            throw new MemberUnreachableException(cause);
        }
    }
}
