using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Diagnostics.Metrics;
using System.Security.Cryptography;
using Gossip.Node;
using Gossip.Operations;
using Gossip.Registers;
using Gossip.Runtime;
using Gossip.Security;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip;

/// <summary>
/// A node of a cluster. It finds the other members, detects failures, shares tags and metadata, and exchanges messages. Thread-safe.
/// </summary>
/// <example>
/// <code>
/// await using var node = await GossipNode.StartAsync(new GossipOptions { Tags = { "worker" }, Seeds = { "127.0.0.1:11511" } });
/// await foreach (var change in node.WatchAsync())
///     Console.WriteLine($"{change.Kind}: {change.Member}");
/// </code>
/// </example>
[SuppressMessage(
    "Reliability",
    "CA1001",
    Justification = "The CancellationTokenSource has no timer and the semaphore no wait handle, so there is nothing to release. "
        + "Late calls may still use them.")]
public sealed partial class GossipNode : IGossipMembers, IAsyncDisposable, IDisposable
{
    private readonly GossipOptions _options;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly SemaphoreSlim _lifecycleLock = new(1, 1);
    private readonly RemoteExplanations _explanations;
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource<NodeRuntime?> _runtimeCreated = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private NodeRuntime? _runtime;
    private volatile GossipNodeState _state;

    internal GossipNode(
        GossipOptions options, ILoggerFactory? loggerFactory = null, TimeProvider? timeProvider = null, IMeterFactory? meterFactory = null)
    {
        GossipOptionsValidator.ThrowIfInvalid(options);
        _options = options;
        _time = timeProvider ?? TimeProvider.System;
        var logger = new SafeLogger((loggerFactory ?? NullLoggerFactory.Instance).CreateLogger("Gossip"));
        Hooks = new HookFeed(logger);
        _logger = new HookLogger(logger, Hooks);
        Gate = new NetworkGate(options.AllowedNetworks, _time, _logger);
        Keys = new GossipKeys(KeyRing.Parse(options.EncryptionKeys));
        var host = new MessagingHost(this, _time, _logger);
        Messages = new GossipMessaging(host, options.MessageTypes, options.Messaging);
        Streams = new GossipStreams(host, options.Streaming, Messages);
        Locks = new GossipLocks(this);
        Store = new GossipStore(this, options.MessageTypes);
        Keys.Cluster = new KeyDistributor(this, options.AllowKeyChanges, _logger);
        _explanations = new RemoteExplanations(this);
        Metrics = new GossipMetrics(this, meterFactory);
        AddActivityHandler();
        AddUpdateHandler();
    }

    /// <summary>Gets the current state of the node.</summary>
    public GossipNodeState State => _state;

    /// <summary>
    /// Gets the node's identity together with its current generation. The generation increases when the node restarts, or leaves and joins again.
    /// </summary>
    /// <exception cref="GossipStateException">The node was not started.</exception>
    public NodeInstance Instance => Runtime.Identity.Instance;

    /// <summary>Gets the identity of the node, which stays the same across restarts.</summary>
    /// <exception cref="GossipStateException">The node was not started.</exception>
    public NodeId Id => Instance.Id;

    /// <summary>Gets a snapshot of all members as this node currently knows them. It is empty until the node starts.</summary>
    public ClusterView View => RuntimeOrNull?.Views.Current ?? ClusterView.Empty;

    /// <summary>Gets the cluster's replicated table. See <see cref="GossipOptions.Table"/>.</summary>
    /// <exception cref="GossipStateException">The node was not started.</exception>
    /// <exception cref="InvalidOperationException">The node has no table: <see cref="GossipOptions.Table"/> is null.</exception>
    public ITableClient Table =>
        Runtime.Table?.Client ?? throw CreateNoTableException();

    /// <summary>
    /// Gets the status of the table and its voters as this node knows it, without contacting other nodes. <see cref="TableStatus.Coordination"/> holds the
    /// corresponding status for <see cref="Locks"/> and <see cref="Store"/>.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The current status.</returns>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    /// <exception cref="InvalidOperationException">The node has no table: <see cref="GossipOptions.Table"/> is null.</exception>
    public async Task<TableStatus> GetTableStatusAsync(CancellationToken cancellationToken = default)
    {
        var table = GetRunningRuntime(nameof(GetTableStatusAsync)).Table ?? throw CreateNoTableException();
        var status = await table.Agreement.GetStatusAsync(cancellationToken).ConfigureAwait(false);
        return status with { Coordination = await GetCoordinationStatusAsync(cancellationToken).ConfigureAwait(false) };
    }

    /// <summary>
    /// Removes a failed node from the voters of the table and of the lock store. Without this call, a failed voter keeps its seat until it returns or another
    /// node can replace it.
    /// </summary>
    /// <remarks>
    /// If no node can replace the voter, five voters become three, and three become one. The call needs a majority of the current voters, and loses no data. A
    /// removed node that returns may become a voter again.
    /// </remarks>
    /// <param name="node">The node; see <see cref="TableStatus.Acceptors"/>.</param>
    /// <param name="cancellationToken">Cancels the wait. The node may still be removed in the next few seconds.</param>
    /// <returns>True if the node was removed, and false if it was not a voter.</returns>
    /// <exception cref="TableUnavailableException">The table has no majority, or its voters did not change in time.</exception>
    /// <exception cref="CoordinationUnavailableException">The lock store has no majority, or its voters did not change in time.</exception>
    /// <exception cref="GossipStateException">This node is not running.</exception>
    /// <exception cref="InvalidOperationException">The voter is serving, or this node has no table: <see cref="GossipOptions.Table"/> is null.</exception>
    public async Task<bool> RemoveVoterAsync(NodeId node, CancellationToken cancellationToken = default)
    {
        var runtime = GetRunningRuntime(nameof(RemoveVoterAsync));
        var table = runtime.Table ?? throw CreateNoTableException();
        return await VoterRemoval.RunAsync(node, table.Agreement, runtime.Coordination!, _options.Table!.OperationTimeout, _time, cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>Gets the methods that recover the table after it has lost a majority of its voters, and that detect such a recovery.</summary>
    /// <exception cref="GossipStateException">The node was not started.</exception>
    /// <exception cref="InvalidOperationException">The node has no table: <see cref="GossipOptions.Table"/> is null.</exception>
    public TableRecovery TableRecovery => new(Runtime.Table?.Agreement ?? throw CreateNoTableException());

    /// <summary>
    /// Gets the keys that encrypt the node's packets, from <see cref="GossipOptions.EncryptionKeys"/>. They can be changed at any time, either on this node
    /// alone or on all members with a single call.
    /// </summary>
    public GossipKeys Keys { get; }

    /// <summary>
    /// Gets the version of the wire protocol that the node currently sends, which is the highest version that all members can read. It increases once all
    /// members have been upgraded.
    /// </summary>
    /// <exception cref="GossipStateException">The node was not started.</exception>
    public int ProtocolVersion => Runtime.Identity.Version;

    /// <summary>
    /// Gets the local health score (Lifeguard §IV-A), from 0 (healthy) to 8. A node with a high score waits longer before it suspects other members.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The score.</returns>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    public Task<int> GetHealthScoreAsync(CancellationToken cancellationToken = default) =>
        GetRunningRuntime("GetHealthScoreAsync").Pump.CallAsync((engine, _) => engine.AwarenessScore, cancellationToken);

    /// <summary>The seed of the node's random number generator. Simulations set it to reproduce a run.</summary>
    internal ulong RandomSeed { get; init; } = CreateRandomSeed();

    internal GossipMetrics Metrics { get; }

    internal NetworkGate Gate { get; }

    internal bool IsClient => _options.Client;

    internal NodeRuntime? RuntimeOrNull => Volatile.Read(ref _runtime);

    internal NodeRuntime Runtime => RuntimeOrNull ?? throw new GossipStateException("This operation", _state);

    /// <summary>
    /// Declares for the whole cluster that a dead member will not come back. Other members stop contacting it and omit it from their views. If the member
    /// is in fact still running, it rejoins with its next message.
    /// </summary>
    /// <param name="id">The member.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>True if the member was known and was either dead or had left.</returns>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    public Task<bool> ForgetAsync(NodeId id, CancellationToken cancellationToken = default) =>
        GetRunningRuntime(nameof(ForgetAsync)).Pump.CallAsync((engine, now) => engine.Forget(now, id), cancellationToken);

    /// <summary>
    /// Explains why a member has its state in this node's view. A client does not probe members itself, so it asks a member for the explanation.
    /// </summary>
    /// <param name="id">The member.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The explanation, or null when the member is unknown.</returns>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    public async Task<Explanation?> ExplainAsync(NodeId id, CancellationToken cancellationToken = default)
    {
        var local = await ExplainLocallyAsync(id, cancellationToken).ConfigureAwait(false);
        return local is not null && IsClient ? await _explanations.AskAsync(local, cancellationToken).ConfigureAwait(false) : local;
    }

    /// <summary>Explains the state of a member from this node's own observations and the reports of other members.</summary>
    internal Task<Explanation?> ExplainLocallyAsync(NodeId id, CancellationToken cancellationToken)
    {
        var pump = GetRunningRuntime(nameof(ExplainAsync)).Pump;
        return pump.CallAsync(
            (engine, _) => engine.Table.TryFind(id, out var member)
                ? new Explanation(
                    ViewBuilder.Snapshot(member),
                    pump.Clock.ToWallTime(member.StateSince),
                    [.. (member.Evidence?.ToArray() ?? []).Select(item => new Evidence(pump.Clock.ToWallTime(item.At), item.Kind, item.Witness))],
                    [.. member.Evidence?.Accusers() ?? []],
                    member.State == MemberState.Dead && !member.Accuser.IsNone ? member.Accuser : null)
                : null,
            cancellationToken);
    }

    private static ulong CreateRandomSeed()
    {
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        RandomNumberGenerator.Fill(bytes);
        return BinaryPrimitives.ReadUInt64LittleEndian(bytes);
    }

    private static InvalidOperationException CreateNoTableException() =>
        new("This node has no table. Set GossipOptions.Table, for example to a new TableOptions, before it starts.");

    /// <summary>Waits for the start. Returns null when the node stops without having started.</summary>
    private Task<NodeRuntime?> WaitForRuntimeAsync(CancellationToken cancellationToken) => _runtimeCreated.Task.WaitAsync(cancellationToken);

    private NodeRuntime GetRunningRuntime(string operation) =>
        _state == GossipNodeState.Running ? Runtime : throw new GossipStateException(operation, _state);
}
