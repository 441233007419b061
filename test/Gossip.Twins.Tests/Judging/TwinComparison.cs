namespace Gossip.Twins.Tests;

/// <summary>Finds where our cluster has fared worse than its control under the same fault.</summary>
internal static class TwinComparison
{
    private const int ReadFactor = 2;

    // Periodic reads fall into a round by chance, and a fault is a reason for a look at the table. Polling exceeds these numbers.
    private const int SpareReadsOfSilo = 3;
    private const int SpareReadsOfClient = 2;

    /// <summary>While silos join or leave, Orleans' default directory itself can have a grain twice for a moment, in either twin.</summary>
    private static readonly TimeSpan DirectoryHandOver = TimeSpan.FromSeconds(3);

    public static List<Finding> Compare(TwinScene scene, Fault fault, RoundResult ours, RoundResult control) =>
        [.. FindHarm(scene, fault, ours, control).Select(finding => finding with { Ruling = RuleOn(finding.Harm, ours) })];

    /// <summary>Gets the longest time for which an activation still served after a later one of its grain had begun to.</summary>
    public static TimeSpan LongestOverlap(IEnumerable<Activation> activations)
    {
        List<TimeSpan> overlaps = [TimeSpan.Zero];
        foreach (var grain in activations.GroupBy(static activation => activation.Grain))
        {
            var ordered = grain.OrderBy(static activation => activation.First).ToList();
            overlaps.AddRange(ordered.Zip(ordered.Skip(1), static (earlier, later) => earlier.Last - later.First));
        }

        return overlaps.Max();
    }

    private static IEnumerable<Finding> FindHarm(TwinScene scene, Fault fault, RoundResult ours, RoundResult control)
    {
        if (ours.Lost.Count > control.Lost.Count)
        {
            yield return new Finding(Harm.LostSilo, string.Join(", ", ours.Lost));
        }

        if (ours.Votes.Count > 0 && control.Votes.Count == 0)
        {
            yield return new Finding(Harm.VoteLeft, string.Join(", ", ours.Votes));
        }

        // Orleans' own votes in the control must not hide a false vote of this library.
        if (ours.Accusations.Count > 0)
        {
            yield return new Finding(Harm.Accusation, string.Join(", ", ours.Accusations));
        }

        var allowedOverlap = fault.ChangesSilos ? control.Overlap + DirectoryHandOver : control.Overlap;
        if (ours.Overlap > allowedOverlap)
        {
            yield return new Finding(Harm.GrainTwice, $"for {ours.Overlap.TotalSeconds:0.###} s");
        }

        if (control.Trouble is not null)
        {
            yield return new Finding(Harm.BrokenControl, control.Trouble);
        }
        else if (fault.Kind == FaultKind.Start && !control.IsIntact)
        {
            yield return new Finding(Harm.BrokenControl, $"before any fault: {control}");
        }

        if (ours.Trouble is not null)
        {
            yield return new Finding(Harm.NotHealed, ours.Trouble);
        }

        if (ours.MessageTrouble is not null)
        {
            yield return new Finding(Harm.MessagesFail, ours.MessageTrouble);
        }

        if (control.FailedJobs.Count > 0)
        {
            yield return new Finding(Harm.BrokenControl, string.Join(", ", control.FailedJobs));
        }
        else if (ours.FailedJobs.Count > 0)
        {
            yield return new Finding(Harm.JobsFail, string.Join(", ", ours.FailedJobs));
        }

        if (ours.CallsToSilent.Count > 0)
        {
            yield return new Finding(Harm.CallsToSilent, string.Join(", ", ours.CallsToSilent));
        }

        var allowedReads = (ReadFactor * control.Reads) + (SpareReadsOfSilo * scene.Silos) + (SpareReadsOfClient * Protocol.Clients);
        if (ours.Reads > allowedReads)
        {
            yield return new Finding(Harm.ManyReads, $"{ours.Reads} against {control.Reads}, and {allowedReads} are allowed");
        }
    }

    private static Ruling RuleOn(Harm harm, RoundResult ours) => harm switch
    {
        Harm.NotHealed when ours.HasLostMajority => Ruling.Excused,
        _ => Ruling.Failure,
    };
}
