namespace Gossip.Tool;

internal enum Verdict
{
    Good,
    Note,
    Problem,
}

/// <summary>One line of <c>gossip doctor</c>. The text of a problem says what to change.</summary>
internal sealed record Finding(string Subject, Verdict Verdict, string Text)
{
    public override string ToString() =>
        $"{Verdict switch { Verdict.Good => "ok     ", Verdict.Note => "note   ", _ => "PROBLEM" }}  {TableVerb.NameOf(Subject)}: {Text}";
}
