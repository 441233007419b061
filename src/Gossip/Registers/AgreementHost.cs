using Gossip.Agreement;
using Gossip.Engine;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Wire;
using Microsoft.Extensions.Logging;

namespace Gossip.Registers;

/// <summary>
/// Hosts one replicated register (the table or the lock store) on a node. It connects the agreement (consensus) engine to a processing loop (the pump), local
/// storage and the network, and passes users' calls to the engine.
/// </summary>
internal sealed partial class AgreementHost : IRegister, IAsyncDisposable
{
    private readonly RegisterRole _role;
    private readonly AgreementSetup _setup;
    private readonly AgreementOutbox _outbox = new();
    private readonly AgreementEngine _engine;
    private readonly AgreementPump _pump;
    private readonly StoreWriter _writer;
    private readonly AgreementLinks _links;
    private readonly NoticePublisher _publisher;
    private readonly PeerDirectory _directory;
    private readonly Dictionary<long, PendingCall> _calls = [];
    private readonly Dictionary<long, TurnHandle> _turns = [];
    private readonly HashSet<NodeId> _nodesToFlush = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly ILogger _logger;
    private readonly ViewFeed _views;
    private RegisterValue? _known;
    private Configuration? _voters;
    private long _lastTicket;
    private int _isViewPending;

    public AgreementHost(
        RegisterRole role,
        AgreementSetup setup,
        IAcceptorStore store,
        AgreementLinks links,
        ISystemFacts facts,
        ViewFeed views,
        TimeProvider time,
        ILogger logger,
        IRegisterExtension? extension = null)
    {
        (_role, _setup, _links, _views, _logger, _extension) = (role, setup, links, views, logger, extension);
        _directory = new PeerDirectory(role.Facts);
        _engine = new AgreementEngine(setup, Acceptor.Restore(setup.Acceptor, store.Recovered), _outbox);
        _writer = new StoreWriter(store, OnStoreConditionChanged, time);
        _publisher = new NoticePublisher(role.Facts, facts, error => AgreementLog.NoticeRefused(logger, role.Name, error), time, _stop.Token);
        _pump = new AgreementPump(_engine, _outbox, ProcessOutbox, OnPumpFailed, time);
    }

    /// <summary>The setup of the engine.</summary>
    public AgreementSetup Setup => _setup;

    public RegisterValue? Known => Volatile.Read(ref _known);

    /// <summary>The current voters. Null until the node knows the register.</summary>
    public Configuration? Voters => Volatile.Read(ref _voters);

    /// <summary>The error that stops this node from voting until its process restarts, or null.</summary>
    public Exception? Failure { get; private set; }

    /// <summary>The error that keeps this node from writing to its store at present, or null.</summary>
    public Exception? StoreError { get; private set; }

    public bool IsBusy => _pump.IsBusy;

    public void Start()
    {
        _pump.Start();
        OnViewChanged();
    }

    /// <summary>Handles a changed view.</summary>
    public void OnViewChanged()
    {
        if (Interlocked.Exchange(ref _isViewPending, 1) == 0)
        {
            _pump.Post((engine, now) =>
            {
                Volatile.Write(ref _isViewPending, 0);
                engine.OnPeers(now, _directory.Read(_views.Current));
            });
        }
    }

    /// <summary>Handles a received agreement packet.</summary>
    public void OnPacket(in PacketHeader header, ReadOnlySpan<byte> packet)
    {
        var from = header.Sender.Id;
        if (_links.Read(packet, from) is { } message)
        {
            _pump.TryPost((engine, now) => Handle(engine, now, from, message), packet.Length);
        }
    }

    /// <summary>Handles a node that could not be reached, or whose connection ended. Its process may have ended.</summary>
    public void OnUnreachable(in NodeEndpoint endpoint)
    {
        if (_links.Find(endpoint) is { } node)
        {
            _pump.Post((engine, now) => engine.OnUnreachable(now, node));
        }
    }

    /// <summary>Handles a host that reported that no process listens at an endpoint.</summary>
    public void OnRefused(NodeEndpoint endpoint) => _pump.Post((engine, _) => engine.OnRefused(endpoint));

    public async ValueTask<ReadOnlyMemory<byte>> ChangeAsync(ReadOnlyMemory<byte> body, TimeSpan timeout, CancellationToken cancellationToken) =>
        (await CallAsync(isChange: true, (engine, now, ticket) => engine.Change(now, ticket, body, now + timeout.Ticks), timeout, cancellationToken)
            .ConfigureAwait(false)).Result;

    public async ValueTask<RegisterValue> ReadAsync(TimeSpan timeout, CancellationToken cancellationToken) =>
        (await CallAsync(isChange: false, (engine, now, ticket) => engine.Read(now, ticket, now + timeout.Ticks), timeout, cancellationToken)
            .ConfigureAwait(false)).Value!;

    public async ValueTask<IAsyncDisposable> TakeTurnAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var turn = new TurnHandle(EndTurn);
        _pump.Post(
            (engine, now) =>
            {
                _turns.Add(++_lastTicket, turn);
                engine.TakeTurn(now, _lastTicket, now + timeout.Ticks);
            },
            runInline: true);
        try
        {
            await WaitAsync(turn.Granted, cancellationToken).ConfigureAwait(false);
        }
        catch
        {
            await turn.DisposeAsync().ConfigureAwait(false);
            throw;
        }

        return turn;
    }

    /// <summary>Gets the status of the register and its voters, as far as this node knows it.</summary>
    public Task<TableStatus> GetStatusAsync(CancellationToken cancellationToken) =>
        InvokeAsync((engine, now) => TableStatusReport.Create(engine, _setup, _views.Current, now), cancellationToken);

    /// <summary>Runs a function on the pump and returns its result.</summary>
    public async Task<T> InvokeAsync<T>(Func<AgreementEngine, long, T> func, CancellationToken cancellationToken)
    {
        var answer = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        _pump.Post((engine, now) => answer.TrySetResult(func(engine, now)));
        return await WaitAsync(answer.Task, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Waits for a task that the pump completes.</summary>
    /// <exception cref="GossipStateException">The pump ended first.</exception>
    public async Task<T> WaitAsync<T>(Task<T> task, CancellationToken cancellationToken)
    {
        await WaitAsync((Task)task, cancellationToken).ConfigureAwait(false);
        return await task.ConfigureAwait(false);
    }

    /// <inheritdoc cref="WaitAsync{T}"/>
    public async Task WaitAsync(Task task, CancellationToken cancellationToken)
    {
        if (!task.IsCompleted)
        {
            // Also wait for the end of the pump, because a call that is queued after its last batch never completes.
            await Task.WhenAny(Strand.ResumeCall(task, CancellationToken.None), _pump.Ended).WaitAsync(cancellationToken).ConfigureAwait(false);
            if (!task.IsCompleted)
            {
                throw CreateStoppedException();
            }
        }

        await task.ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        await _pump.DisposeAsync().ConfigureAwait(false);
        await _stop.CancelAsync().ConfigureAwait(false);
        await _publisher.DisposeAsync().ConfigureAwait(false);
        await _writer.DisposeAsync().ConfigureAwait(false);
        _stop.Dispose();
    }

    private void Handle(AgreementEngine engine, long now, NodeId from, AgreementMessage message)
    {
        switch (message)
        {
            case { Body: AcceptorRequest request } when !_writer.IsFull:
                engine.OnRequest(now, new NodeInstance(from, message.Generation), request);
                break;
            case { Body: AcceptorReply reply }:
                engine.OnReply(now, from, reply);
                break;
            case { Body: Proposal proposal } when _extension?.AcceptsChange(proposal.Change.Body.Span) != false:
                engine.OnProposal(now, proposal);
                break;
            case { Body: ProposalAnswer answer }:
                engine.OnAnswer(now, from, answer);
                break;
            case { Body: TurnMessage turn }:
                engine.OnTurn(now, from, turn);
                break;
            case { Body: RegisterEvent registerEvent } when engine.Configuration?.HasVoterOn(from) == true
                || engine.Peers.GetValueOrDefault(from)?.Notice is { IsObserver: false }:
                // The sender need not be a known voter. The coordinator may be leaving, or this node may not know yet that the sender is a voter.
                _extension?.OnEvent(registerEvent.Body.Span);
                break;
        }
    }

    private async ValueTask<ClientResult> CallCoreAsync(
        bool isChange, Action<AgreementEngine, long, long> begin, TimeSpan timeout, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var call = new PendingCall(isChange);
        _pump.Post(
            (engine, now) =>
            {
                _calls.Add(++_lastTicket, call);
                call.Begin();
                begin(engine, now, _lastTicket);
            },
            runInline: true);
        var result = await call.WaitAsync(_pump.Ended, cancellationToken).ConfigureAwait(false);
        return result.Status switch
        {
            ClientStatus.Done => result,
            ClientStatus.Stopped => throw CreateStoppedException(),
            ClientStatus.Abandoned => throw _role.CreateUnavailableException(
                "The node stopped before the result of the change arrived. The change may still happen. To find out, read on another node.", true),
            ClientStatus.Forgotten => throw _role.CreateUnavailableException(
                $"The change was delayed for minutes, for example because this machine was suspended, and the {_role.Name} has forgotten the results of that "
                    + "time. The change was not repeated, but it may have happened earlier. Read again to find out.",
                true),
            _ when call.SupersedingTableDescription is { } supersession => throw _role.CreateSupersededException(supersession),
            _ => throw _role.CreateUnavailableException(
                $"The {_role.Name} was not available within {timeout}. {call.Diagnosis}"
                    + (result.Status == ClientStatus.Unknown ? " The change may still happen. Read again to find out." : ""),
                result.Status == ClientStatus.Unknown),
        };
    }

    private void OnPumpFailed(Exception error)
    {
        Failure = error;
        AgreementLog.PumpFailed(_logger, _role.Name, error);
    }

    private void OnStoreConditionChanged(DiskCondition condition)
    {
        StoreError = condition.Error;
        if (condition.Error is not { } error)
        {
            AgreementLog.StoreRecovered(_logger);
            _pump.Post(static (engine, now) => engine.OnStoreRecovered(now));
            return;
        }

        if (condition.IsPermanent)
        {
            // Setting Failure makes the liveness check request a restart. It stays null if another process uses the directory, because a restart would
            // only take the directory from that process.
            Failure = error is TableStoreException { Failure: TableStoreFailure.InUse } ? null : error;
            AgreementLog.StoreLost(_logger, _role.Name, error);
        }
        else
        {
            AgreementLog.StoreFailed(_logger, _role.Name, error);
        }

        _pump.Post(
            (engine, now) => engine.OnStoreFailed(
                now,
                $"this node does not vote{(condition.IsPermanent ? "" : " until it can write to its store again (it keeps retrying)")}: "
                + $"{error.Message.TrimEnd('.')}"));
    }

    private GossipStateException CreateStoppedException() => new($"A call to the {_role.Name}", GossipNodeState.Stopped);
}
