using System.Buffers;
using System.Runtime.InteropServices;
using Gossip.Engine;
using Gossip.Runtime;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// Sends answers (receipts and replies) in the format of version 0.1 to one generation of another node. Answers use the connection on which the messages
/// arrived. Answers that are added during a send share the next packet, and one receipt can cover consecutive handled messages. After adding an answer, call
/// <see cref="Send(bool)"/>. Thread-safe.
/// </summary>
internal sealed class AnswerOutbox(
    INodeContext host, DeliveryWindows windows, BackgroundWorkTracker backgroundWork, NodeInstance to, ITransportConnection connection)
        : AnswerPath, IThreadPoolWorkItem
{
    /// <summary>The size of a packet that several answers share, in bytes.</summary>
    private const int SharedPacketSize = 32 * 1024;

    private readonly Lock _gate = new();
    private List<ulong> _handled = []; // the sequence numbers of handled reliable messages
    private List<ulong> _handledBeingSent = [];
    private List<Packet> _packets = [];
    private List<Packet> _packetsBeingSent = [];
    private bool _isSending;

    public NodeInstance To => to;

    /// <summary>Records that a reliable message was handled. Most answers are of this kind.</summary>
    public override void AddHandled(ulong sequence)
    {
        lock (_gate)
        {
            _handled.Add(sequence);
        }
    }

    public override void Add(MessageMode mode, ulong sequence, in Answer answer)
    {
        windows.Finish(to, mode == MessageMode.Request ? SequenceSpace.Request : SequenceSpace.Reliable, sequence, answer.Outcome, answer.Error);
        if (answer.Outcome != SendOutcome.TimedOut) // the sender detects a timeout itself
        {
            AddWithoutRecording(mode, sequence, answer);
        }
    }

    /// <summary>
    /// Adds an answer without recording it for duplicate detection. Used directly for a refusal, and to repeat the known answer to a duplicate.
    /// </summary>
    public void AddWithoutRecording(MessageMode mode, ulong sequence, in Answer answer)
    {
        lock (_gate)
        {
            Append(_packets, mode == MessageMode.Request ? MessageKind.Reply : MessageKind.Receipt, sequence, answer, count: 1);
        }
    }

    /// <summary>
    /// Sends the added answers, unless another thread is already sending. If <paramref name="mayDefer"/> is true, a pool thread sends them, so that the caller
    /// can continue. A pool thread also sends any answers that are added during this call.
    /// </summary>
    public override void Send(bool mayDefer)
    {
        // The sending thread checks for new answers before it ends, so it also sends those that were added before this call.
        if (Volatile.Read(ref _isSending))
        {
            return;
        }

        lock (_gate)
        {
            if (_isSending || !HasAnswers)
            {
                return;
            }

            _isSending = true;
            backgroundWork.Begin();
        }

        if (mayDefer || SendOnce())
        {
            host.Defer(this);
        }
    }

    void IThreadPoolWorkItem.Execute()
    {
        while (SendOnce())
        {
            // More was added meanwhile.
        }
    }

    private bool HasAnswers => _handled.Count > 0 || _packets.Count > 0;

    /// <summary>Sends the answers that were added so far. Returns true when more were added meanwhile.</summary>
    private bool SendOnce()
    {
        lock (_gate)
        {
            (_handled, _handledBeingSent) = (_handledBeingSent, _handled);
            (_packets, _packetsBeingSent) = (_packetsBeingSent, _packets);
        }

        try
        {
            AppendReceipts();
            foreach (var packet in _packetsBeingSent)
            {
                Send(packet.Written);
            }

            connection.Flush();
        }
        catch (Exception error)
        {
            host.Logger.AnswerFailed(error); // not rethrown: this may be any thread, and later answers must still be sent
        }

        _packetsBeingSent.ForEach(static packet => ArrayPool<byte>.Shared.Return(packet.Buffer));
        _handledBeingSent.Clear();
        _packetsBeingSent.Clear();
        lock (_gate)
        {
            _isSending = HasAnswers;
            if (!_isSending)
            {
                backgroundWork.End();
            }

            return _isSending;
        }
    }

    /// <summary>Records the handled messages for duplicate detection, then adds their receipts.</summary>
    private void AppendReceipts()
    {
        var numbers = CollectionsMarshal.AsSpan(_handledBeingSent);
        if (numbers.IsEmpty)
        {
            return;
        }

        windows.FinishHandled(to, numbers);
        numbers.Sort();
        var supportsRanges = host.View.Find(to.Id)?.Features.Contains(FeatureNames.ReceiptRows, StringComparer.Ordinal) == true;
        for (var start = 0; start < numbers.Length;)
        {
            var end = start + 1;
            while (supportsRanges && end < numbers.Length && end - start < DeliveryWindow.Size && numbers[end] == numbers[end - 1] + 1)
            {
                end++;
            }

            Append(_packetsBeingSent, MessageKind.Receipt, numbers[start], new Answer(SendOutcome.Handled), end - start);
            start = end;
        }
    }

    private void Append(List<Packet> packets, MessageKind kind, ulong sequence, in Answer answer, int count)
    {
        var bound = AnswerFields.SizeBound(answer);
        if (packets.Count == 0 || packets[^1].Length + bound > packets[^1].Buffer.Length)
        {
            var buffer = ArrayPool<byte>.Shared.Rent(packets.Count == 0 ? bound : Math.Max(bound, SharedPacketSize));
            packets.Add(new Packet(buffer, DataPacket.Begin(buffer, host.Header())));
        }

        ref var last = ref CollectionsMarshal.AsSpan(packets)[^1];
        last.Length += DataPacket.AppendAnswer(last.Buffer.AsSpan(last.Length), kind, new DeliveryAddress(to, sequence), answer, count);
    }

    /// <summary>Sends on the connection on which the messages arrived. If that fails, sends to the endpoint of the member.</summary>
    private void Send(ReadOnlySpan<byte> packet)
    {
        if (!connection.TrySendWithoutFlush(packet) && host.View.Find(to.Id) is { } member && member.Instance == to)
        {
            _ = host.Transport.TrySendFrame(member.Endpoint, packet);
        }
    }

    private struct Packet(byte[] buffer, int length)
    {
        public readonly byte[] Buffer => buffer;

        public int Length { get; set; } = length;

        public readonly ReadOnlySpan<byte> Written => buffer.AsSpan(0, Length);
    }
}
