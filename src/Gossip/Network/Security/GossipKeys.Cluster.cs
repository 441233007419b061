using System.Globalization;
using Gossip.Primitives;
using Gossip.Security;

namespace Gossip;

/// <content>Changes keys on all members with one call.</content>
public sealed partial class GossipKeys
{
    /// <summary>
    /// The maximum number of members that are asked concurrently. Each answers within one round trip, so more concurrent requests would only fill queues.
    /// </summary>
    private const int MaxConcurrency = 64;

    /// <summary>Lists the keys of all members and connected clients.</summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The keys of each member, by id and fingerprint. A member that does not answer within 5 seconds has an <see cref="MemberKeys.Error"/>.</returns>
    /// <exception cref="GossipKeyException">The node was started without keys.</exception>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was cancelled.</exception>
    public async Task<KeyChangeResult> ListAsync(CancellationToken cancellationToken = default) =>
        await SendToAllAsync(GetCluster(), new KeyRequest(KeyAction.List, default), cancellationToken).ConfigureAwait(false);

    /// <summary>
    /// Adds a key on all members and connected clients: the first step of a key rotation. They can then decrypt packets that use the key. They do not encrypt
    /// with it until you call <see cref="UseEverywhereAsync"/>.
    /// </summary>
    /// <remarks>
    /// The new key is sent encrypted with the current key, so anyone who has the current key can read it. If the current key has leaked, distribute the new
    /// key through another channel. See <c>docs/operations/security.md</c>.
    /// </remarks>
    /// <param name="key">
    /// The key, in the format of <see cref="GossipOptions.EncryptionKeys"/>. Also add it to that option, because a restarted node reads its keys from the
    /// options.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait. Members that were already asked may add the key anyway.</param>
    /// <returns>The outcome on each member. Call the method again to add the key on members that still lack it.</returns>
    /// <exception cref="GossipKeyException">
    /// The key is malformed, or has the same id as another key of this node. Also thrown if this node already has 16 keys, or was started without keys.
    /// </exception>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    /// <exception cref="ArgumentNullException"><paramref name="key"/> is null.</exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was cancelled.</exception>
    public Task<KeyChangeResult> AddEverywhereAsync(string key, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(key);
        var cluster = GetCluster();
        var added = RingKey.Parse(key);
        UpdateRing(ring => ring.With(added));
        return SendToAllAsync(cluster, new KeyRequest(KeyAction.Install, added.Fingerprint, added), cancellationToken);
    }

    /// <summary>
    /// Makes all members and connected clients encrypt with a key: the second step of a key rotation. A node without the key would be isolated, so the call
    /// fails if any of them lacks it.
    /// </summary>
    /// <param name="keyOrId">The key or its id. This node must have the key.</param>
    /// <param name="force">
    /// Whether to ignore members that lack the key, do not answer or do not allow changes. Members that lack the key are isolated until they are restarted
    /// with the key. Default: false.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait. Members that were already asked may switch to the key anyway.</param>
    /// <returns>The outcome on each member. Call the method again to retry the change on members that did not answer.</returns>
    /// <exception cref="GossipKeyChangeException">
    /// Members lack the key, do not answer, or do not allow changes (<see cref="GossipOptions.AllowKeyChanges"/>). Nothing was changed.
    /// </exception>
    /// <exception cref="GossipKeyException">
    /// This node does not have the key, this node was started without keys, or <paramref name="keyOrId"/> is malformed.
    /// </exception>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    /// <exception cref="ArgumentNullException"><paramref name="keyOrId"/> is null.</exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was cancelled.</exception>
    public async Task<KeyChangeResult> UseEverywhereAsync(string keyOrId, bool force = false, CancellationToken cancellationToken = default)
    {
        var cluster = GetCluster();
        var key = Find(_ring, keyOrId)
            ?? throw new GossipKeyException("This node does not have the key. Add it to all members first, with AddEverywhereAsync.");
        var fingerprint = GossipKeyInfo.FormatFingerprint(key.Fingerprint);
        if (!force)
        {
            var listed = await ListAsync(cancellationToken).ConfigureAwait(false);
            var unready = listed.Members.Where(member => member.Error is not null || !member.AllowsChanges || !HasKey(member, fingerprint))
                .Concat(listed.Clients.Where(client => !client.IsOutOfReach && !HasKey(client, fingerprint))).ToArray();
            ThrowIfAnyUnready(
                unready,
                $"Key {key} was not made the primary key",
                member => !member.AllowsChanges ? "does not allow changes" : "lacks the key",
                "If a member or client lacks the key, call AddEverywhereAsync again. "
                + "If it does not answer, wait for it or stop it. Passing force: true continues anyway, and may disconnect these nodes.");
        }

        var result = await SendToAllAsync(cluster, new KeyRequest(KeyAction.Use, key.Fingerprint), cancellationToken).ConfigureAwait(false);
        UpdateRing(ring => ring.Find(key.Id) is { } present && present.Fingerprint == key.Fingerprint ? ring.WithPrimary(present) : ring);
        return WithLocalKeys(result);
    }

    /// <summary>
    /// Removes a key from all members and connected clients: the last step of a key rotation. Call it only after all packets encrypted with the key have
    /// arrived. After <see cref="UseEverywhereAsync"/>, wait a few seconds, or for your longest request timeout if that is longer.
    /// </summary>
    /// <param name="keyOrId">The key or its id. This node or another member must have the key.</param>
    /// <param name="force">
    /// Whether to ignore members that do not answer or still encrypt with the key. Members that encrypt with it are isolated until they are restarted with
    /// another key. Default: false.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait. Members that were already asked may remove the key anyway.</param>
    /// <returns>The outcome on each member. Call the method again to remove the key from members that still have it.</returns>
    /// <exception cref="GossipKeyChangeException">Some members still encrypt with the key, or do not answer. Nothing was changed.</exception>
    /// <exception cref="GossipKeyException">
    /// This node encrypts with the key, no member has it, this node was started without keys, or <paramref name="keyOrId"/> is malformed.
    /// </exception>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    /// <exception cref="ArgumentNullException"><paramref name="keyOrId"/> is null.</exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was cancelled.</exception>
    public async Task<KeyChangeResult> RemoveEverywhereAsync(string keyOrId, bool force = false, CancellationToken cancellationToken = default)
    {
        var cluster = GetCluster();
        var listed = await ListAsync(cancellationToken).ConfigureAwait(false);
        MemberKeys[] nodes = [.. listed.Members, .. listed.Clients.Where(static client => !client.IsOutOfReach)];
        var key = Find(nodes, keyOrId) ?? throw new GossipKeyException("No member has the key. Call ListAsync to see which keys the members have.");
        if (_ring.Primary is { } primary && GossipKeyInfo.FormatFingerprint(primary.Fingerprint) == key.Fingerprint)
        {
            throw new GossipKeyException($"Key {primary} is this node's primary key. Make another key the primary one first, with UseEverywhereAsync.");
        }

        if (!force)
        {
            ThrowIfAnyUnready(
                [.. nodes.Where(member =>
                    member.Error is not null || member.Keys.Any(existing => existing.IsPrimary && existing.Fingerprint == key.Fingerprint))],
                $"Key {key.Id} was not removed",
                static _ => "still encrypts with it",
                "Switch all members and clients to another key with UseEverywhereAsync. "
                + "If one does not answer, wait for it or stop it. Passing force: true continues anyway, and may disconnect these nodes.");
        }

        Bits128 fingerprint = UInt128.Parse(key.Fingerprint, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture);
        var result = await SendToAllAsync(cluster, new KeyRequest(KeyAction.Remove, fingerprint), cancellationToken).ConfigureAwait(false);
        UpdateRing(ring => FindByFingerprint(ring, fingerprint) is { } existing && existing != ring.Primary ? ring.Without(existing) : ring);
        return WithLocalKeys(result);
    }

    /// <summary>Executes another member's request to list or change keys. Returns an encoded <see cref="KeyReport"/> with the resulting keys.</summary>
    internal byte[] Execute(in KeyRequest request, string? problem, bool allowsChanges, out string? refusal)
    {
        refusal = problem;
        if (request.Action != KeyAction.List && !allowsChanges)
        {
            refusal = "The node does not let other members change its keys: its GossipOptions.AllowKeyChanges is false. "
                + "Change the keys locally on that node, with GossipNode.Keys.";
        }
        else if (refusal is null)
        {
            try
            {
                var (action, fingerprint, key) = request;
                UpdateRing(ring => ApplyAction(ring, action, fingerprint, key));
            }
            catch (GossipKeyException e)
            {
                refusal = e.Message;
            }
        }

        return KeyReport.Encode(_ring, allowsChanges, refusal);
    }

    private static KeyRing ApplyAction(KeyRing ring, KeyAction action, Bits128 fingerprint, RingKey? key) =>
        (action, FindByFingerprint(ring, fingerprint)) switch
        {
            (KeyAction.Install, _) => ring.With(key!),
            (KeyAction.Use, null) => throw new GossipKeyException("This node does not have the key. Add it first."),
            (KeyAction.Use, { } existing) => ring.WithPrimary(existing),
            (KeyAction.Remove, { } existing) when existing == ring.Primary =>
                throw new GossipKeyException($"Key {existing} is this node's primary key. Make another key the primary one first."),
            (KeyAction.Remove, { } existing) => ring.Without(existing),
            _ => ring,
        };

    private static RingKey? FindByFingerprint(KeyRing ring, Bits128 fingerprint) =>
        ring.Find(RingKey.IdOf(fingerprint)) is { } existing && existing.Fingerprint == fingerprint ? existing : null;

    private static void ThrowIfAnyUnready(MemberKeys[] unready, string problem, Func<MemberKeys, string> describeReason, string remedy)
    {
        if (unready.Length > 0)
        {
            var names = unready.Select(member => $"{member.Member} {(member.Error is null ? describeReason(member) : "did not answer")}");
            throw new GossipKeyChangeException($"{problem}: {string.Join(", ", names)}. {remedy}", unready);
        }
    }

    private static bool HasKey(MemberKeys member, string fingerprint) => member.Keys.Any(key => key.Fingerprint == fingerprint);

    /// <summary>Finds a key in the reports of the members. Some of them may have a key that this node does not have.</summary>
    private static GossipKeyInfo? Find(IReadOnlyList<MemberKeys> members, string keyOrId)
    {
        ArgumentNullException.ThrowIfNull(keyOrId);
        var known = members.SelectMany(member => member.Keys);
        if (keyOrId.Length != IdLength)
        {
            var fingerprint = GossipKeyInfo.FormatFingerprint(RingKey.Parse(keyOrId).Fingerprint);
            return known.FirstOrDefault(key => key.Fingerprint == fingerprint);
        }

        var found = known.Where(key => string.Equals(key.Id, keyOrId, StringComparison.OrdinalIgnoreCase))
            .DistinctBy(key => key.Fingerprint, StringComparer.Ordinal)
            .ToArray();
        return found.Length <= 1
            ? found.FirstOrDefault()
            : throw new GossipKeyException($"Several keys have the id {keyOrId}. Pass the key instead of its id.");
    }

    private IKeyCluster GetCluster()
    {
        ThrowIfNoKeys();
        return _cluster ?? throw new GossipKeyException("These keys do not belong to a node. Use GossipNode.Keys.");
    }

    private MemberKeys GetLocalKeys(IKeyCluster cluster) => new(cluster.Self, KeyReport.Describe(_ring), null);

    private KeyChangeResult WithLocalKeys(KeyChangeResult result) => new([GetLocalKeys(GetCluster()), .. result.Members.Skip(1)]) { Clients = result.Clients };

    private async Task<KeyChangeResult> SendToAllAsync(IKeyCluster cluster, KeyRequest request, CancellationToken cancellationToken)
    {
        var answers = await Task.WhenAll(SendToMembersAsync(cluster, request, cancellationToken), cluster.SendToClientsAsync(request, cancellationToken))
            .ConfigureAwait(false);
        var members = answers[0];
        var clients = answers[1];

        // A silent member does not list its clients either, and is reported only once.
        var failed = members.Where(static member => !member.Succeeded).Select(static member => member.Member);
        return new KeyChangeResult(members) { Clients = [.. clients.ExceptBy(failed, static client => client.Member)] };
    }

    private async Task<MemberKeys[]> SendToMembersAsync(IKeyCluster cluster, KeyRequest request, CancellationToken cancellationToken)
    {
        var others = cluster.Members;
        var answers = new MemberKeys[others.Count];
        var parallelism = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrency, CancellationToken = cancellationToken };
        await Parallel.ForAsync(0, others.Count, parallelism, async (index, token) =>
        {
            var member = others[index];
            var (report, error) = await cluster.SendRequestAsync(member, request, token).ConfigureAwait(false);
            var refusal = report?.Refusal is { } reason ? new GossipKeyException($"{member} refused: {reason}") : null;
            answers[index] = report is null
                ? new MemberKeys(member, [], error)
                : new MemberKeys(member, report.Keys, refusal) { AllowsChanges = report.AllowsChanges };
        }).ConfigureAwait(false);
        return [GetLocalKeys(cluster), .. answers];
    }
}
