using System.Diagnostics.CodeAnalysis;

namespace Gossip.Messaging;

/// <summary>
/// Numbers the calls to one generation of another node. That node detects duplicates only among the latest <see cref="DeliveryWindows.Size"/> numbers. A
/// message therefore waits if its number would push an unanswered message out of that window. Requests never wait, because a request may run for a long time.
/// </summary>
internal sealed class LegacyPeer(NodeInstance instance, ulong lastSequence)
{
    private readonly Dictionary<(MessageMode, ulong), LegacyCall> _unanswered = [];
    private readonly LinkedList<LegacyCall> _waiting = new();
    private ulong _lastMessage = lastSequence;
    private ulong _lastRequest = lastSequence;
    private ulong _oldest = lastSequence + 1; // no older message is unanswered

    public NodeInstance Instance => instance;

    /// <summary>All calls. The waiting ones come first, so that ending the calls in this order starts none of them.</summary>
    public LegacyCall[] Calls => [.. _waiting, .. _unanswered.Values];

    public bool IsIdle => _unanswered.Count == 0 && _waiting.Count == 0;

    /// <summary>Whether a message is unanswered. Others wait only behind such a message.</summary>
    public bool HasMessages => _oldest <= _lastMessage;

    public ulong LastSequence => Math.Max(_lastMessage, _lastRequest);

    public LegacyCall? Find(MessageMode mode, ulong sequence) => _unanswered.GetValueOrDefault((mode, sequence));

    /// <summary>Adds a call, which then gets its number from <see cref="TryNumberNext"/>.</summary>
    public void Add(LegacyCall call)
    {
        call.Peer = this;
        call.QueueNode = call.Mode == MessageMode.Request ? _waiting.AddFirst(call) : _waiting.AddLast(call);
    }

    /// <summary>Numbers the next waiting call, if the window has room for it.</summary>
    public bool TryNumberNext([NotNullWhen(true)] out LegacyCall? call)
    {
        call = _waiting.First?.Value;
        if (call is null || (call.Mode == MessageMode.Reliable && _lastMessage + 1 - _oldest >= DeliveryWindows.Size))
        {
            return false;
        }

        _waiting.RemoveFirst();
        call.Sequence = call.Mode == MessageMode.Request ? ++_lastRequest : ++_lastMessage;
        _unanswered.Add((call.Mode, call.Sequence), call);
        return true;
    }

    public void Remove(LegacyCall call)
    {
        _unanswered.Remove((call.Mode, call.Sequence));
        while (_oldest <= _lastMessage && Find(MessageMode.Reliable, _oldest) is null)
        {
            _oldest++;
        }
    }

    /// <summary>Gets the address of a call. That of a message names the oldest unanswered message, so that the target waits for nothing older.</summary>
    public DeliveryAddress AddressOf(LegacyCall call) => new(instance, call.Sequence, call.Mode == MessageMode.Reliable ? call.Sequence - _oldest : 0);
}
