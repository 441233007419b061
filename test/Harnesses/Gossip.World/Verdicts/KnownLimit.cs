namespace Gossip.World;

/// <summary>A documented way to break a rule. It explains a violation only if the rule matches, and the run has recorded the cause.</summary>
/// <param name="Text">The cause.</param>
/// <param name="Page">The page that states it.</param>
/// <param name="Rules">The rules that the cause can break.</param>
internal sealed record KnownLimit(string Text, string Page, params string[] Rules) : Excuse(Text, Page)
{
    private const string OfTheDesign = "docs/orleans/recovery.md#limits-of-the-design";

    public static KnownLimit CopyOfOnlyVoter { get; } = new("a copy of the only voter found no running node", OfTheDesign, "writes-stay", "one-holder");

    public static KnownLimit OldCopyAfterFullStop { get; } = new("an old copy started after all nodes had stopped", OfTheDesign, "writes-stay", "starts");

    public static KnownLimit RestartWithLateList { get; } = new("a node restarted with a list that lacked all running nodes", OfTheDesign, "one-table");

    public static KnownLimit NewOwnerStopped { get; } =
        new("a lone node stopped, because a member still ran on its directory", "docs/internals/disk.md#copied-directories", "advice");

    public static KnownLimit LoneCopyStopped { get; } =
        new("a copy that had met no member stopped when it found its original", "docs/internals/disk.md#copied-directories", "advice");

    public static KnownLimit NoPathForRenewal { get; } =
        new("outages and pauses left a holder no time to renew its lease", "docs/reference/limits.md#messages-the-cache-and-locks", "locks-stay");
}
