using Gossip.Swim;

namespace Gossip.Simulation;

/// <summary>Checks that all running nodes know the real state of all nodes, and their tags and metadata.</summary>
internal sealed class Convergence(SimWorld world)
{
    // The place of the last difference. The next check starts there, because the difference probably still exists.
    private int _observer;
    private int _subject;

    /// <summary>Gets the first difference between a view and the real state, or null.</summary>
    public string? Difference(bool contents)
    {
        var nodes = world.Nodes;
        for (var i = 0; i < nodes.Count; i++)
        {
            var observer = nodes[(_observer + i) % nodes.Count];
            if (!observer.IsRunning || observer.IsLeaving)
            {
                continue;
            }

            for (var j = 0; j < nodes.Count; j++)
            {
                var subject = nodes[(_subject + j) % nodes.Count];
                if (DifferenceAbout(observer, subject, contents) is { } difference)
                {
                    _observer = observer.Index;
                    _subject = subject.Index;
                    return $"node {observer.Index} {difference}";
                }
            }
        }

        return null;
    }

    private string? DifferenceAbout(SimNode observer, SimNode subject, bool contents)
    {
        if (subject.Engine is null)
        {
            return null;
        }

        if (!observer.Engine!.Table.TryFind(subject.Id, out var member))
        {
            if (observer.Cluster != subject.Cluster || (subject != observer && (subject.IsTurnedAway || observer.IsTurnedAway)))
            {
                return null;
            }

            // A full table forgets dead members to make room.
            if (!subject.IsUp && world.Setup.MaxMembers < world.Nodes.Count)
            {
                return null;
            }

            // A member that ended before this process started may be forgotten, and views leave it out in any case.
            return !subject.IsUp && subject.EndedAt <= observer.StartedAt ? null : $"does not know node {subject.Index}";
        }

        if (member.Instance.Generation != subject.Generation)
        {
            // A process that ended before any node knew it leaves no trace.
            return !subject.IsUp && member.IsGone ? null : $"knows node {subject.Index} as {member.Instance}, not {subject.Self.Instance}";
        }

        if (!subject.IsUp)
        {
            return subject.IsLeaving
                ? member.State == MemberState.Left ? null : $"holds node {subject.Index} {member.State}, which left"
                : member.State == MemberState.Dead ? null : $"holds node {subject.Index} {member.State}, whose process ended";
        }

        if (member.State != MemberState.Alive || member.Incarnation != subject.Self.Incarnation)
        {
            return $"holds node {subject.Index} {member.State} at incarnation {member.Incarnation}; it runs at {subject.Self.Incarnation}";
        }

        if (member.Metadata.Version != subject.Self.Metadata.Version)
        {
            return $"has the facts of node {subject.Index} at {member.Metadata.Version:x}; they are at {subject.Self.Metadata.Version:x}";
        }

        return contents ? ContentDifference(subject, member) : null;
    }

    private static string? ContentDifference(SimNode subject, Member member)
    {
        var own = subject.Self.Metadata;
        if (SayTheSame(member.Metadata.CreateSavepoint().Entries, own.CreateSavepoint().Entries))
        {
            return null; // equal sources give equal tags and metadata, and comparing the sources is much faster
        }

        if (!member.Metadata.Tags.SequenceEqual(own.Tags))
        {
            return $"has the tags [{string.Join(' ', member.Metadata.Tags)}] of node {subject.Index}; they are [{string.Join(' ', own.Tags)}]";
        }

        return $"has other metadata of node {subject.Index} than it says";
    }

    private static bool SayTheSame(MetadataEntry[] facts, MetadataEntry[] others)
    {
        if (facts.Length != others.Length)
        {
            return false;
        }

        for (var i = 0; i < facts.Length; i++)
        {
            if (!facts[i].Encoded.SequenceEqual(others[i].Encoded))
            {
                return false;
            }
        }

        return true;
    }
}
