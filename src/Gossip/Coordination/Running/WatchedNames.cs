using System.Collections.Immutable;
using Gossip.Agreement;
using Gossip.Primitives;
using Gossip.Registers;

namespace Gossip.Coordination;

/// <summary>Counts the prefixes and locks that this node watches, and announces them to the <see cref="WatchFilter"/> of each voter.</summary>
internal sealed class WatchedNames(AgreementHost register)
{
    private ImmutableDictionary<WatchedName, int> _counts = ImmutableDictionary<WatchedName, int>.Empty;
    private bool _hasChanged;
    private Configuration? _announcedTo;
    private Instant _announceAt;

    /// <summary>Counts a watch as started or ended. Thread-safe.</summary>
    public void Update(WatchedName name, bool isStarting) => register.Pump.Post((_, _) =>
    {
        var before = _counts.Count;
        var count = _counts.GetValueOrDefault(name) + (isStarting ? 1 : -1);
        Volatile.Write(ref _counts, count == 0 ? _counts.Remove(name) : _counts.SetItem(name, count));
        _hasChanged |= _counts.Count != before;
    });

    /// <summary>Whether a write touches a key that this node watches. Thread-safe.</summary>
    public bool IsConcerned(WriteStore write) => Volatile.Read(ref _counts) is { IsEmpty: false } counts && IsConcerned(write, counts.Keys);

    /// <summary>Sends the names if they or the voters have changed, or if it is time to repeat them. Called on the pump.</summary>
    public void Announce()
    {
        if (_counts.IsEmpty || register.Voters is not { } voters)
        {
            return;
        }

        var isDue = _hasChanged || !ReferenceEquals(voters, _announcedTo) || register.Pump.Now >= _announceAt;
        if (!isDue)
        {
            return;
        }

        _hasChanged = false;
        _announcedTo = voters;
        _announceAt = register.Pump.Now + WatchFilter.Period;

        // If the names exceed a limit, an empty message asks for all notifications.
        var body = _counts.Count <= CoordinationInquiry.MaxWatched ? new CoordinationInquiry(null, [.. _counts.Keys]).Encode() : [];
        foreach (var voter in voters.Acceptors)
        {
            register.Router.SendInquiry(voter.Node, new Inquiry(body.Length <= CoordinationInquiry.MaxBytes ? body : default));
        }
    }

    private static bool IsConcerned(WriteStore write, IEnumerable<WatchedName> names) =>
        names.Any(name => !name.IsLock && write.Edits.Any(edit => edit.Key.StartsWith(name.Name, StringComparison.Ordinal)));
}
