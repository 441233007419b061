using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>The UDP socket of a node. It runs a receive loop, and sends without waiting. Neither receiving nor sending allocates per datagram.</summary>
internal sealed class DatagramLink(Socket socket, TransportCounters counters, Predicate<NodeEndpoint>? admits = null)
{
    /// <summary>The size of the receive buffer. It fits any UDP datagram, because a peer can have a higher size limit than this node.</summary>
    private const int ReceiveBufferSize = 64 * 1024;

    /// <summary>
    /// The largest number of cached addresses. It is more than the number of peers that a node sends to in a few minutes. A full cache is cleared, because
    /// entries are cheap to create.
    /// </summary>
    private const int MaxCachedAddresses = 8192;

    /// <summary>
    /// The longest wait for a datagram before the receive loop checks for cancellation. Normally <see cref="WakeReceiver"/> ends the wait sooner, but its
    /// datagram can be lost.
    /// </summary>
    private static readonly TimeSpan WakeTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The pause after a receive error, so that a persistent error does not cause a busy loop.</summary>
    private static readonly TimeSpan ErrorDelay = TimeSpan.FromMilliseconds(10);

    private readonly ConcurrentDictionary<NodeEndpoint, SocketAddress> _addresses = new();
    private readonly bool _supportsBatching = SegmentOffload.TryEnable(socket);
    private int _cachedCount;

    /// <summary>
    /// Receives datagrams and passes them to the sink until cancelled. Errors do not end the loop. The loop has a dedicated thread, because an asynchronous
    /// receive would wake three threads per datagram. They are the socket polling thread, a pool thread for the continuation, and another pool thread that
    /// looks for more work.
    /// </summary>
    public Task RunReceiveLoopAsync(ITransportSink sink, CancellationToken cancellationToken)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        new Thread(() =>
        {
            using (cancellationToken.UnsafeRegister(static link => ((DatagramLink)link!).WakeReceiver(), this))
            {
                ReceiveLoop(sink, cancellationToken);
            }

            ended.SetResult();
        })
        { IsBackground = true, Name = "gossip datagrams" }.Start();
        return ended.Task;
    }

    private void ReceiveLoop(ITransportSink sink, CancellationToken cancellationToken)
    {
        var buffer = GC.AllocateUninitializedArray<byte>(ReceiveBufferSize);
        var from = new SocketAddress(socket.AddressFamily);
        while (!cancellationToken.IsCancellationRequested)
        {
            try
            {
                if (!socket.Poll(sink.GetReceiveTimeout(WakeTimeout), SelectMode.SelectRead))
                {
                    sink.OnReceiveTimeout();
                    continue;
                }

                if (cancellationToken.IsCancellationRequested)
                {
                    break;
                }

                from.Size = SocketAddress.GetMaximumAddressSize(socket.AddressFamily);
                int length, size;
                length = _supportsBatching ? SegmentOffload.Receive(socket, buffer, from, out size) : size = socket.ReceiveFrom(buffer, SocketFlags.None, from);
                counters.DatagramsIn.Add(GetDatagramCount(length, size));
                counters.DatagramBytesIn.Add(length);
                if (SocketAddressFormat.TryRead(from, out var sender) && admits?.Invoke(sender) != false)
                {
                    for (var start = 0; start < length; start += size)
                    {
                        sink.OnDatagram(sender, buffer.AsSpan(start..Math.Min(start + size, length)));
                    }
                }
            }
            catch (Exception)
            {
                counters.DatagramReceiveErrors.Add();
                cancellationToken.WaitHandle.WaitOne(ErrorDelay);
            }
        }
    }

    /// <summary>Sends an empty datagram to the socket itself, which ends the receiver's wait.</summary>
    private void WakeReceiver()
    {
        var local = (IPEndPoint)socket.LocalEndPoint!;
        if (local.Address.Equals(IPAddress.Any))
        {
            local = new IPEndPoint(IPAddress.Loopback, local.Port);
        }
        else if (local.Address.Equals(IPAddress.IPv6Any))
        {
            local = new IPEndPoint(IPAddress.IPv6Loopback, local.Port);
        }

        try
        {
            socket.SendTo([], local);
        }
        catch (SocketException)
        {
            // The receiver then checks for cancellation after WakeTimeout.
        }
    }

    public bool TrySend(in NodeEndpoint to, ReadOnlySpan<byte> packet, ITransportSink sink)
    {
        try
        {
            socket.SendTo(packet, SocketFlags.None, GetSocketAddress(to));
            counters.DatagramsOut.Add();
            counters.DatagramBytesOut.Add(packet.Length);
            return true;
        }
        catch (SocketException error)
        {
            counters.DatagramsDropped.Add();

            // A full buffer counts as ordinary packet loss. Resets and unreachable addresses point to the peer. Errors that are not listed here point to a
            // problem on this host, so they are reported.
            if (error.SocketErrorCode is not (SocketError.WouldBlock or SocketError.NoBufferSpaceAvailable
                or SocketError.ConnectionReset or SocketError.ConnectionRefused
                or SocketError.AddressFamilyNotSupported or SocketError.HostUnreachable or SocketError.NetworkUnreachable
                or SocketError.MessageSize))
            {
                sink.OnDatagramSendFailed(to, error);
            }
        }
        catch (ObjectDisposedException)
        {
            counters.DatagramsDropped.Add();
        }

        return false;
    }

    /// <summary>Sends datagrams of equal size in one system call. Returns false, and sends nothing, if the operating system cannot send the batch.</summary>
    public bool TrySendBatch(in NodeEndpoint to, ReadOnlySpan<byte> packets, int size)
    {
        try
        {
            if (!_supportsBatching || !SegmentOffload.TrySend(socket, GetSocketAddress(to), packets, size))
            {
                return false;
            }
        }
        catch (ObjectDisposedException)
        {
            return false;
        }

        counters.DatagramsOut.Add(GetDatagramCount(packets.Length, size));
        counters.DatagramBytesOut.Add(packets.Length);
        return true;
    }

    /// <summary>Gets the number of datagrams in a batch.</summary>
    private static int GetDatagramCount(int length, int size) => length <= size ? 1 : (length + size - 1) / size;

    private SocketAddress GetSocketAddress(in NodeEndpoint to)
    {
        if (_addresses.TryGetValue(to, out var address))
        {
            return address;
        }

        if (Interlocked.Increment(ref _cachedCount) > MaxCachedAddresses)
        {
            _addresses.Clear();
            Volatile.Write(ref _cachedCount, 1);
        }

        return _addresses.GetOrAdd(to, SocketAddressFormat.Create(to, socket.AddressFamily));
    }
}
