using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>
/// The suspected members, and the earliest time at which one of their suspicions expires. That time is cached, because it is read after every call into the
/// engine.
/// </summary>
internal sealed class SuspectList
{
    private readonly List<Member> _suspects = [];
    private Instant? _nextDeadline;

    public int Count => _suspects.Count;

    public Instant NextDeadline => _nextDeadline ??= FirstDeadline();

    public Member this[int index] => _suspects[index];

    public void Add(Member suspect)
    {
        _suspects.Add(suspect);
        _nextDeadline = null;
    }

    public void Remove(Member suspect)
    {
        _suspects.Remove(suspect);
        _nextDeadline = null;
    }

    /// <summary>Invalidates the cached time. Call it after the deadline of a suspicion has changed.</summary>
    public void ResetDeadline() => _nextDeadline = null;

    private Instant FirstDeadline()
    {
        var next = Instant.Never;
        foreach (var suspect in _suspects)
        {
            next = Instant.Min(next, suspect.Suspicion!.Deadline);
        }

        return next;
    }
}
