using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>
/// One probe by the <see cref="FailureDetector"/>, from the first ping until the target answers or is suspected. Instances are pooled and reused.
/// </summary>
internal sealed class Probe(Member target)
{
    public Member Target { get; private set; } = target;

    public NodeInstance Instance { get; private set; }

    public ulong Sequence { get; private set; }

    /// <summary>The time of the first ping.</summary>
    public Instant Started { get; private set; }

    public Instant Deadline { get; set; }

    public bool IsIndirect { get; set; }

    public bool StreamFailed { get; set; }

    public bool Refused { get; set; }

    /// <summary>Whether the probe repeats one that was answered despite a refusal.</summary>
    public bool IsConfirmation { get; set; }

    /// <summary>Whether the probe may ask all members in a <see cref="ExtendedProbe"/>, even if it is not in the sample.</summary>
    public bool SkipsSampling { get; set; }

    /// <summary>What a <see cref="ExtendedProbe"/> has asked. After any question, the acknowledgement of any member counts.</summary>
    public ExtendedProbeQuery Asked { get; set; }

    /// <summary>Whether the extended probe went to all members, and not only to a sample.</summary>
    public bool HasAskedAll { get; set; }

    /// <summary>The members that were asked to probe the target, and whether each of them reported that the target did not answer (a nack).</summary>
    public List<(NodeId Id, bool Nacked)> Helpers { get; } = [];

    public void Begin(Member member, ulong sequence, Instant now, Instant deadline)
    {
        Target = member;
        Instance = member.Instance;
        Sequence = sequence;
        Started = now;
        Deadline = deadline;
        IsIndirect = false;
        StreamFailed = false;
        Refused = false;
        Asked = ExtendedProbeQuery.None;
        HasAskedAll = false;
        Helpers.Clear();
    }

    public bool AcceptsAckFrom(NodeId sender) => Asked != ExtendedProbeQuery.None || sender == Target.Id || IndexOfHelper(sender) >= 0;

    public int IndexOfHelper(NodeId id)
    {
        for (var i = 0; i < Helpers.Count; i++)
        {
            if (Helpers[i].Id == id)
            {
                return i;
            }
        }

        return -1;
    }
}
