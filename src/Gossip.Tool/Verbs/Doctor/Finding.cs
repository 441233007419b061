namespace Gossip.Tool;

internal enum Severity
{
    Good,
    Note,
    Problem,
}

/// <summary>One line of <c>gossip doctor</c>. The text of a problem says what to change.</summary>
internal sealed record Finding(string Subject, Severity Verdict, string Text)
{
    public override string ToString() =>
        $"{Verdict switch { Severity.Good => "ok     ", Severity.Note => "note   ", _ => "PROBLEM" }}  {TableVerb.NameOf(Subject)}: {Text}";
}
