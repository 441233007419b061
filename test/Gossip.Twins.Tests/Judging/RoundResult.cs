namespace Gossip.Twins.Tests;

/// <summary>The effects of one fault on one cluster. A silo is healthy unless a fault has ended or stopped it.</summary>
internal sealed record RoundResult
{
    /// <summary>Gets the healthy processes that have ended, as a silo does that was declared dead.</summary>
    public IReadOnlyList<string> Lost { get; init; } = [];

    /// <summary>Gets the votes against healthy silos in the table.</summary>
    public IReadOnlyList<string> Votes { get; init; } = [];

    /// <summary>Gets this library's requests to declare a healthy silo dead, as its log has them.</summary>
    public IReadOnlyList<string> Accusations { get; init; } = [];

    /// <summary>Gets the longest time for which two activations of a grain both served.</summary>
    public TimeSpan Overlap { get; init; }

    /// <summary>Gets how long an ended silo took to be declared dead, to about a second. It is printed, and not judged.</summary>
    public TimeSpan? DeadAfter { get; init; }

    /// <summary>Gets why the cluster has not healed, or null if it has.</summary>
    public string? Trouble { get; init; }

    /// <summary>Gets why messages kept failing while all grain calls worked, or null if they did not.</summary>
    public string? MessageTrouble { get; init; }

    /// <summary>Gets the failures in bursts: of messages in our cluster, and of grain calls in the control.</summary>
    public IReadOnlyList<string> FailedJobs { get; init; } = [];

    /// <summary>Gets the new grains and the calls of clients that went to a silo long after it had fallen silent.</summary>
    public IReadOnlyList<string> CallsToSilent { get; init; } = [];

    public long Reads { get; init; }

    /// <summary>Whether the fault has taken half of the voters or more for good.</summary>
    public bool HasLostMajority { get; init; }

    /// <summary>Whether the cluster can take a further fault on equal terms with its twin.</summary>
    public bool IsIntact => Lost.Count == 0 && Votes.Count == 0 && Trouble is null;

    public override string ToString()
    {
        var harm = $"{Lost.Count} lost, {Votes.Count} votes, {Overlap.TotalSeconds:0.#} s twice, {Reads} reads, {CallsToSilent.Count} calls to a silent silo";
        return DeadAfter is { } time ? $"{harm}, dead after {time.TotalSeconds:0} s" : harm;
    }
}
