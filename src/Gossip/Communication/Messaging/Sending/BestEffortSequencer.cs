using System.Diagnostics.CodeAnalysis;
using Gossip.Runtime;

namespace Gossip.Messaging;

/// <summary>
/// Numbers the best-effort messages that do not share a datagram. Each target gets consecutive numbers, because it remembers only the latest
/// <see cref="DuplicateDetector.Size"/>. Thread-safe.
/// </summary>
internal sealed class BestEffortSequencer(INodeContext host)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<NodeId, Numbers> _targets = [];
    private ulong _highestForgotten;
    private ulong _lastBroadcast;

    public int Count => _targets.Count;

    public ulong NextBroadcast() => Interlocked.Increment(ref _lastBroadcast);

    /// <summary>
    /// Gets the next number, and the cached result for a successful send to this target alone. Returns false when a later generation of the target is known.
    /// </summary>
    public bool TryTakeNext(NodeInstance target, bool isDatagram, out ulong sequence, [NotNullWhen(true)] out SendResult? sent)
    {
        lock (_gate)
        {
            if (_targets.TryGetValue(target.Id, out var numbers) && numbers.Target.Generation < target.Generation)
            {
                Forget(numbers);
                numbers = null;
            }

            // A forgotten target can return, for example after a partition. Numbering starts above all forgotten numbers, so that none is reused.
            numbers ??= _targets[target.Id] = new Numbers(target, _highestForgotten);
            if (numbers.Target != target)
            {
                sequence = 0;
                sent = null;
                return false;
            }

            sequence = isDatagram ? ++numbers.LastDatagram : ++numbers.LastFrame;
            sent = numbers.Sent;
            return true;
        }
    }

    /// <summary>Forgets members that left, died or restarted, and clients that have disconnected.</summary>
    public void OnViewChanged(ClusterView view)
    {
        lock (_gate)
        {
            foreach (var numbers in _targets.Values.Where(numbers => view.IsGone(numbers.Target) || view.IsUnknown(numbers.Target, host.Clients)).ToArray())
            {
                Forget(numbers);
            }
        }
    }

    private void Forget(Numbers numbers)
    {
        _highestForgotten = Math.Max(_highestForgotten, Math.Max(numbers.LastDatagram, numbers.LastFrame));
        _targets.Remove(numbers.Target.Id);
    }

    private sealed class Numbers(NodeInstance target, ulong last)
    {
        public NodeInstance Target { get; } = target;

        public SendResult Sent { get; } = new([new TargetResult(target, SendOutcome.Sent, null)]);

        public ulong LastDatagram { get; set; } = last;

        public ulong LastFrame { get; set; } = last;
    }
}
