using System.Collections.Concurrent;
using Gossip.Primitives;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Security;

/// <summary>
/// Tells a wrong key from a wrong cluster name. Derived keys depend on both, so a refusal does not say which is wrong. The refused node therefore sends its
/// names in a frame whose key is derived without them. A node that has the key answers with its own names, in a frame of the same size.
/// </summary>
/// <remarks>A sender without the key gets the usual refusal, and so learns nothing. Thread-safe.</remarks>
/// <param name="transport">The transport below the encryption.</param>
/// <param name="keys">The node's keys.</param>
/// <param name="names">The node's names.</param>
/// <param name="self">Gets the node's identity.</param>
/// <param name="onAsked">Called with a node that has the key but other names, its address, and a description of the difference.</param>
/// <param name="onAnswered">Called with the address and the names of a node that has answered with other names.</param>
internal sealed class KeyMismatchProbe(
    ITransport transport,
    GossipKeys keys,
    ClusterNames names,
    Func<NodeInstance> self,
    Action<NodeInstance, NodeEndpoint, string> onAsked,
    Action<NodeEndpoint, ClusterNames> onAnswered) : IDisposable
{
    /// <summary>Marks the frames of an inquiry. No cluster has this hash, because a cluster's name is never empty.</summary>
    public static readonly ulong ClusterHash = PacketHeader.HashCluster("", "");

    private const int PacketSize = PacketHeader.Size + 1 + ClusterNames.Size;
    private const byte Question = 1;
    private const byte Answer = 2;

    /// <summary>A refusal ends its connection, and a question that is already queued there is lost. Each concurrent join can cause that once.</summary>
    private const int MaxRepeats = 4;

    /// <summary>Few nodes ask at a time. A replay after an eviction costs only one encrypted answer.</summary>
    private const int MaxSessions = 4;

    private const string KeyChangeAdvice = "If keys were changed while this node was down, put the current key first in its EncryptionKeys.";

    private static readonly SealScope Scope = new("", "");

    private readonly PacketSealer _sealer = new(Scope, SealPath.Stream, SealFormat.NewBootNumber());
    private readonly PacketOpener _opener = new(Scope, SealPath.Stream, MaxSessions);
    private readonly ConcurrentDictionary<NodeEndpoint, Waiter> _waiters = new();

    /// <summary>The explanation if the other node does not answer the inquiry.</summary>
    public static string Unexplained =>
        $"the two nodes cannot decrypt each other's packets. Compare EncryptionKeys, ClusterName and ServiceId on both sides. {KeyChangeAdvice}";

    /// <summary>Explains why this node and the node at an endpoint cannot read each other's packets, and says what to change.</summary>
    public async Task<string> ExplainAsync(NodeEndpoint peer, TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        if (keys.Ring.Primary is null)
        {
            return "the node there has a key, and this node has none. Compare EncryptionKeys on both sides. "
                + "Only the right key shows whether ClusterName and ServiceId agree.";
        }

        var waiter = _waiters.GetOrAdd(peer, static _ => new Waiter());
        try
        {
            Ask(peer);
            return await waiter.Explanation.Task.WaitAsync(timeout, time, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            Complete(peer, Unexplained);
            return Unexplained;
        }
        catch (OperationCanceledException)
        {
            Complete(peer, Unexplained);
            throw;
        }
    }

    /// <summary>Opens a question or an answer. Returns false if the frame is neither, or if its sender does not have the key.</summary>
    /// <param name="connection">The connection below the encryption.</param>
    /// <param name="header">The frame's header.</param>
    /// <param name="packet">The frame.</param>
    /// <param name="explanation">For an answer, the text to pass to <see cref="Complete"/>. Null for a question, which this method answers.</param>
    public bool TryReceive(ITransportConnection connection, in PacketHeader header, ReadOnlySpan<byte> packet, out string? explanation)
    {
        explanation = null;
        var ring = keys.Ring;
        Span<byte> opened = stackalloc byte[PacketSize];
        if (header.ClusterHash != ClusterHash || packet.Length != PacketSize + SealFormat.Overhead
            || _opener.Open(ring, header, packet, opened) != DecryptResult.Opened)
        {
            return false;
        }

        var other = ClusterNames.Read(opened[^ClusterNames.Size..])!;
        var difference = names.DescribeDifference(other);
        if (opened[PacketHeader.Size] == Question)
        {
            connection.TrySend(Seal(Answer, ring.Find(header.KeyId)!));
            if (difference is not null)
            {
                onAsked(header.Sender, connection.RemoteEndpoint, difference);
            }
        }
        else if (difference is null)
        {
            explanation = $"the node there accepts this node's key and names, but encrypts with a key that this node does not have. {KeyChangeAdvice}";
        }
        else
        {
            onAnswered(connection.RemoteEndpoint, other);
            explanation = $"the key is right, but the node there belongs to another cluster: {difference}. "
                + "Give both the same ClusterName (Orleans' ClusterId) and ServiceId.";
        }

        return true;
    }

    /// <summary>Handles the refusal of a question.</summary>
    public void OnRefused(in NodeEndpoint peer) => Complete(
        peer,
        $"the node there does not have this node's key {keys.Ring.Primary}. Compare EncryptionKeys on both sides. {KeyChangeAdvice}");

    /// <summary>Handles the end of a connection, or a question that could not be sent.</summary>
    public void OnLost(in NodeEndpoint peer)
    {
        if (!_waiters.TryGetValue(peer, out var waiter))
        {
            return;
        }

        if (Interlocked.Increment(ref waiter.Repeats) <= MaxRepeats)
        {
            Ask(peer);
        }
        else
        {
            Complete(peer, Unexplained);
        }
    }

    public void Complete(in NodeEndpoint peer, string explanation)
    {
        if (_waiters.TryRemove(peer, out var waiter))
        {
            waiter.Explanation.TrySetResult(explanation);
        }
    }

    public void Dispose()
    {
        foreach (var peer in _waiters.Keys)
        {
            Complete(peer, Unexplained);
        }

        _sealer.Dispose();
        _opener.Dispose();
    }

    /// <summary>Sends a question. If the connection does not take it, that connection is ending, and <see cref="OnLost"/> follows.</summary>
    private void Ask(in NodeEndpoint peer) => transport.TrySendFrame(peer, Seal(Question, keys.Ring.Primary!));

    private byte[] Seal(byte step, RingKey key)
    {
        Span<byte> packet = stackalloc byte[PacketSize];
        new PacketHeader(PacketHeader.CurrentVersion, PacketKind.Control, 0, ClusterHash, self()).Write(packet);
        packet[PacketHeader.Size] = step;
        names.Encode().CopyTo(packet[^ClusterNames.Size..]);
        var frame = new byte[PacketSize + SealFormat.Overhead];
        _sealer.Seal(key, packet, frame);
        return frame;
    }

    private sealed class Waiter
    {
        public int Repeats;

        public TaskCompletionSource<string> Explanation { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
