using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Swim;
using Gossip.Transport;

namespace Gossip.Silos;

/// <summary>
/// Holds a <see cref="LivenessConnection"/> to each of the next few silos, and passes their evidence to <see cref="MemberVerdictTracker"/>. Thread-safe.
/// </summary>
internal sealed class LivenessConnectionManager(NodeContext node)
{
    /// <summary>The number of silos that one silo watches, as in Orleans (<c>NumProbedSilos</c>). It bounds the connections in a large cluster.</summary>
    private const int WatchedSilos = 10;

    private readonly Lock _gate = new();
    private readonly List<Held> _held = [];
    private readonly ValueStopwatch _sinceStart = ValueStopwatch.StartNew(node.TimeProvider);

    private TimeSpan Now => _sinceStart.Elapsed;

    /// <summary>Asks, drops and dials liveness connections, as the time and the view require.</summary>
    public void Update(ClusterView view)
    {
        var watched = ChooseWatched(view);
        lock (_gate)
        {
            foreach (var held in _held.ToArray())
            {
                Advance(held, isWanted: watched.Exists(silo => silo.Instance == held.Silo));
            }

            foreach (var silo in watched.Where(silo => !_held.Exists(held => held.Silo == silo.Instance)))
            {
                Dial(silo);
            }
        }
    }

    public void OnAnswer(ITransportConnection connection, NodeInstance sender, LivenessMessage answer)
    {
        lock (_gate)
        {
            if (Find(connection) is { } held && held.Silo == sender)
            {
                held.Line.OnAnswer(Now, answer, connection.LocalPort);
                node.Runtime.Pump.Tell((engine, now) => engine.OnLivenessConnectionAnswered(now, sender));
            }
        }
    }

    public void OnEnded(ITransportConnection connection)
    {
        lock (_gate)
        {
            if (Find(connection) is { } held && held.Line.OnEnded(Now, connection.Ending))
            {
                var isDirect = held.Line.IsDirect;
                node.Runtime.Pump.Tell((engine, now) => engine.OnLivenessConnectionClosed(now, held.Silo, isDirect));
            }
        }
    }

    /// <summary>Gets the silos that follow this one in the ring of node ids.</summary>
    private static List<ClusterMember> ChooseWatched(ClusterView view)
    {
        var after = view.Members.SkipWhile(static member => !member.IsLocal).Skip(1);
        var before = view.Members.TakeWhile(static member => !member.IsLocal);
        return [.. after.Concat(before).Where(CanBeWatched).Take(WatchedSilos)];
    }

    private static bool CanBeWatched(ClusterMember member) =>
        member is { State: MemberState.Alive, TcpOnly: false, Address.Port: not 0 }
        && SiloMetadata.AddressOf(member) is not null;

    private Held? Find(ITransportConnection connection) => _held.Find(held => held.Connection.Id == connection.Id);

    private void Advance(Held held, bool isWanted)
    {
        switch (held.Line.OnTick(Now, isWanted))
        {
            case LivenessStep.Ask:
                Ask(held);
                break;
            case LivenessStep.Drop:
                _held.Remove(held);
                held.Connection.Close(new TimeoutException("The lifeline has no recent answer."));
                break;
        }
    }

    private void Dial(ClusterMember silo)
    {
        if (node.Transport.DialPrivate(silo.Endpoint.SocketPart) is { } connection)
        {
            var held = new Held(silo.Instance, connection, new LivenessConnection(Now));
            _held.Add(held);
            Ask(held);
        }
    }

    private void Ask(Held held) => held.Connection.TrySend(new LivenessMessage(held.Silo, IsQuestion: true).ToPacket(node.Header()));

    private sealed record Held(NodeInstance Silo, ITransportConnection Connection, LivenessConnection Line);
}
