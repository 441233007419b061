namespace Gossip.SiloProgram.Survey;

/// <summary>
/// The arguments of a silo that writes all samples to one shelf, if it is given one, and prints a <see cref="SurveyReading"/> for each that it reads.
/// </summary>
internal sealed record SurveyProtocol(string DataDirectory, int[] Ports, string? Writes, string[] Reads)
{
    public const string Application = "survey";
}

/// <summary>From the worst to the best.</summary>
internal enum SurveyOutcome
{
    Unreadable,
    Changed,
    Refused,
    Equal,
}

/// <summary>What has become of a sample that was written as a state or as an entry.</summary>
internal sealed record SurveyReading(string Shelf, string Way, string Name, SurveyOutcome Outcome);
