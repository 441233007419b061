using System.Buffers;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>
/// Sends best-effort messages to one node as datagrams. The caller's thread sends the first message of a burst at once. Later messages are collected into a
/// batch, which a pool thread sends as soon as it gets a core. If the batch is full, the caller's thread sends it. Thread-safe.
/// </summary>
internal sealed class DatagramOutbox(INodeContext host, NodeInstance target, MessagingCounters counters) : IThreadPoolWorkItem
{
    private readonly Lock _sendLock = new(); // keeps the batches in order; taken before _gate
    private readonly Lock _gate = new();

    // A target that leaves and rejoins gets a new outbox, but still remembers the datagram numbers that it has received. Numbering therefore starts above all
    // earlier numbers, so that the target does not drop new datagrams as duplicates.
    private readonly DatagramPacker _packer = new(host, target, lastNumber: (ulong)counters.Packed.Value);
    private ClusterMember? _member;
    private bool _isCollecting; // another thread is about to send the batch

    /// <summary>The result that all successful sends to this node share.</summary>
    public SendResult SentResult => field ??= new([new TargetResult(target, SendOutcome.Sent, null)]);

    /// <summary>The result of a send for which <see cref="TrySend"/> returned false.</summary>
    public SendResult NotSentResult => new([new TargetResult(target, Failure.Outcome, Failure.Error)]);

    /// <summary>The outcome of a message whose datagram the local host could not send.</summary>
    public static Answer Failure => new(SendOutcome.Unreachable, "this host could not send the datagram");

    /// <summary>
    /// Sends a message, which must fit a datagram. Returns false if the local host could not send the datagram. If the message is left for a later batch, the
    /// result is always true.
    /// </summary>
    public bool TrySend(ClusterMember member, in LaneMessage message)
    {
        while (true)
        {
            lock (_gate)
            {
                if (_packer.TryAdd(message))
                {
                    if (_isCollecting)
                    {
                        return true;
                    }

                    _isCollecting = true;
                    _member = member;
                    break;
                }
            }

            Flush();
        }

        var isSent = false;
        try
        {
            return isSent = Flush();
        }
        finally
        {
            if (isSent)
            {
                host.Defer(this);
            }
            else
            {
                StopCollecting(); // so that the next caller learns of the failure, too
            }
        }
    }

    /// <summary>Sends the collected messages. Returns false if the local host could not send them.</summary>
    public bool Flush()
    {
        lock (_sendLock)
        {
            DatagramBatch batch;
            ClusterMember member;
            lock (_gate)
            {
                if (_packer.IsEmpty)
                {
                    return true;
                }

                batch = _packer.Take();
                member = _member!;
            }

            counters.Packed.Add(batch.Messages);
            var isSent = host.Transport.TrySendDatagrams(member.Endpoint, batch.Buffer.AsSpan(0, batch.Length), batch.DatagramSize);
            ArrayPool<byte>.Shared.Return(batch.Buffer);
            if (isSent)
            {
                counters.Sent.Add(batch.Messages);
            }
            else
            {
                counters.Dropped.Add(batch.Messages);
            }

            return isSent;
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        lock (_gate)
        {
            _isCollecting = !_packer.IsEmpty;
            if (!_isCollecting)
            {
                return;
            }
        }

        Flush();

        // More messages are likely. If another thread is waiting for this core, letting it run first makes the next batch larger. On two busy cores, that
        // raises the rate by 10 to 25 %. On an idle core, the call returns at once.
        Thread.Yield();
        host.Defer(this);
    }

    private void StopCollecting()
    {
        lock (_gate)
        {
            _isCollecting = false;
        }

        Flush();
    }
}
