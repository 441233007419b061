using System.CommandLine;

namespace Gossip.Tool;

/// <summary>Ends the members' warning that a recovered store may lack writes.</summary>
internal static class AcknowledgeVerb
{
    public static Command Create() => new Verb(
        "acknowledge",
        "Confirm that you have checked the store after a recovery, so that the running members are Healthy again.",
        RunAsync,
        "gossip table acknowledge");

    private static async Task<int> RunAsync(Call call)
    {
        var node = await call.JoinForTableAsync();
        await SiloWait.UntilMembersAreKnownAsync(call, node);
        var count = await node.AcknowledgeRecoveryAsync(call.Token);
        call.Output.Line(new Acknowledged(count), count == 0 ? "No running member has a recovery warning." : $"Members whose warning was cleared: {count}.");
        return ExitCode.Success;
    }

    /// <summary>The number of members that had the warning.</summary>
    internal sealed record Acknowledged(int Members);
}
