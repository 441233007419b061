using System.Net;
using System.Net.Sockets;
using Gossip.Primitives;
using Microsoft.Extensions.Logging;

namespace Gossip.Transport;

/// <summary>Keeps the other users of a Linux machine away from a node without a key. They all can reach loopback.</summary>
internal sealed partial class LocalUserFilter(uint ownUser, TimeProvider time, ILogger logger)
{
    private const uint Root = 0;

    /// <summary>The kernel can skip a row while other sockets open and close.</summary>
    private const int Readings = 2;

    /// <summary>How long the owner of a UDP port is trusted to stay the same.</summary>
    private static readonly TimeSpan DatagramMemory = TimeSpan.FromSeconds(1);

    private static readonly Lazy<uint?> OwnUser = new(FindOwnUser);

    private readonly Throttle _warnings = new(time, TimeSpan.FromMinutes(1));
    private readonly Dictionary<NodeEndpoint, bool> _datagramSenders = [];
    private List<SocketRow> _udpSockets = [];
    private Instant _udpReadAt;

    /// <inheritdoc cref="UserNamespace.SharesId"/>
    public bool SharesId { get; init; }

    /// <summary>Creates the gate of a node. Returns null on other systems, and for a client of root, which may use each user's nodes.</summary>
    public static LocalUserFilter? Create(bool isClient, TimeProvider time, ILogger logger)
    {
        if (!OperatingSystem.IsLinux())
        {
            return null;
        }

        if (OwnUser.Value is not { } user)
        {
            LogUsersUnknown(logger);
            return null;
        }

        return isClient && user == Root ? null : new LocalUserFilter(user, time, logger) { SharesId = UserNamespace.SharesId(user) };
    }

    /// <summary>Whether an accepted connection comes from this user or root, or from another machine.</summary>
    /// <param name="remote">The other end.</param>
    /// <param name="local">This end, or null if it is unknown.</param>
    public bool AdmitsConnection(IPEndPoint remote, IPEndPoint? local)
    {
        var from = SocketTable.WithoutMapping(remote);
        var to = local is null ? null : SocketTable.WithoutMapping(local);
        return Admits(from, row => row.Local.Equals(from) && (to is null ? row.User is not null : row.Remote.Equals(to)));
    }

    /// <summary>Dials TCP, and closes the connection if another user listens there. That user's node could use the connection as its own.</summary>
    public ILinkOpening Dial(NodeEndpoint peer) => new LazySocketLink(peer, (socket, _) =>
    {
        var to = SocketTable.WithoutMapping(peer.ToIPEndPoint());
        if (IPAddress.IsLoopback(to.Address) && !Admits(to, row => row.Remote.Port == 0 && row.IsAt(to)))
        {
            socket.Dispose();
            throw new IOException($"The process at {to} is not of this user or root.");
        }

        return new(new SocketLink(socket));
    });

    /// <summary>Whether a datagram comes from this user or root. Only the receiving thread may call it.</summary>
    public bool AdmitsDatagram(NodeEndpoint sender)
    {
        if (time.Since(_udpReadAt) > DatagramMemory)
        {
            _datagramSenders.Clear();
            _udpSockets = [];
        }

        if (_datagramSenders.TryGetValue(sender, out var isKnownAsAdmitted))
        {
            return isKnownAsAdmitted;
        }

        var from = SocketTable.WithoutMapping(sender.ToIPEndPoint());
        if (!_udpSockets.Exists(row => row.IsAt(from)))
        {
            _datagramSenders.Clear();
            _udpSockets = [.. SocketTable.ReadUdp()];
            _udpReadAt = time.GetInstant();
        }

        var sockets = _udpSockets.FindAll(row => row.IsAt(from));
        return sockets.Count > 0 && (_datagramSenders[sender] = sockets.TrueForAll(row => IsTrusted(row, from)));
    }

    /// <summary>Finds this process' user by a socket of its own, which also shows whether the system lists sockets.</summary>
    private static uint? FindOwnUser()
    {
        try
        {
            using var probe = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            probe.Bind(new IPEndPoint(IPAddress.Any, 0));
            return SocketTable.ReadUdp().FirstOrDefault(row => row.Local.Equals(probe.LocalEndPoint))?.User;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or SocketException)
        {
            return null;
        }
    }

    private bool Admits(IPEndPoint peer, Func<SocketRow, bool> isPeer)
    {
        for (var reading = 0; reading < Readings; reading++)
        {
            if (SocketTable.ReadTcp(peer.Port).FirstOrDefault(isPeer) is { } row)
            {
                return IsTrusted(row, peer);
            }
        }

        return !IPAddress.IsLoopback(peer.Address); // on loopback, the peer has closed its socket
    }

    private bool IsTrusted(SocketRow socket, IPEndPoint peer)
    {
        if (socket.User is not { } user)
        {
            return false;
        }

        if (user == ownUser && SharesId)
        {
            return IsOfOwnProcess(socket, peer);
        }

        var isTrusted = user == ownUser || user == Root;
        if (!isTrusted && _warnings.TryAcquire())
        {
            LogOtherUser(logger, peer, user, ownUser);
        }

        return isTrusted;
    }

    private bool IsOfOwnProcess(SocketRow socket, IPEndPoint peer)
    {
        var isOwn = UserNamespace.HasOwnSocket(socket.Inode);
        if (!isOwn && _warnings.TryAcquire())
        {
            LogUnmappedUser(logger, peer, ownUser);
        }

        return isOwn;
    }

    [LoggerMessage(130, LogLevel.Warning,
        "The process at {Address} was refused, because it runs as the user {User}. This node has no key, so it serves only root and the user {OwnUser}. "
        + "To connect the two, give both the same Gossip:EncryptionKeys, or run them as one user.")]
    private static partial void LogOtherUser(ILogger logger, IPEndPoint address, uint user, uint ownUser);

    [LoggerMessage(131, LogLevel.Warning,
        "This system does not show the users of its sockets in /proc/self/net, so each local user can use this node. Set Gossip:EncryptionKeys.")]
    private static partial void LogUsersUnknown(ILogger logger);

    [LoggerMessage(134, LogLevel.Warning,
        "The process at {Address} was refused. This node has no key, and runs as {OwnUser} in a user namespace, which shows all users outside it with that id. "
        + "Give both the same Gossip:EncryptionKeys, or run this node as another user of its namespace.")]
    private static partial void LogUnmappedUser(ILogger logger, IPEndPoint address, uint ownUser);
}
