using System.Collections.Concurrent;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Runtime;

/// <summary>
/// The connections on which probes and their answers overtake large frames (see <see cref="ITransport.GetBypass"/>). They are kept apart from the other
/// connections, and so are never bound to a peer. No message can therefore take one, and its end is no evidence about a member.
/// </summary>
internal sealed class ProbeBypasses
{
    private readonly ConcurrentDictionary<long, ITransportConnection> _connections = new();

    /// <summary>Sends a control packet on a bypass, if there is one.</summary>
    public static void Send(ITransportConnection? bypass, ReadOnlySpan<byte> packet)
    {
        if (bypass is not null)
        {
            var copy = packet.ToArray();
            PacketHeader.WriteKind(copy, PacketKind.Bypass);
            _ = bypass.TrySend(copy);
        }
    }

    public bool Add(ITransportConnection connection) => _connections.TryAdd(connection.Id, connection);

    public void Remove(ITransportConnection connection) => _connections.TryRemove(connection.Id, out _);

    public void Reply(long connectionId, ReadOnlySpan<byte> packet) => Send(_connections.GetValueOrDefault(connectionId), packet);
}
