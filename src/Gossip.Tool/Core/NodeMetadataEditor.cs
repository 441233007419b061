namespace Gossip.Tool;

/// <summary>Changes the tags and metadata of the tool's own member, or of another node that allows remote updates.</summary>
internal static class NodeMetadataEditor
{
    /// <summary>Applies a change to the named node, or to the tool's own member if the name is null.</summary>
    public static async Task<int> ApplyAsync(VerbContext call, string? name, Action<NodeUpdate> change)
    {
        var node = await call.JoinAsync();
        if (name is null && !MemberHelpers.IsMember(node))
        {
            throw new ToolException(ExitCode.Usage, "Specify a node with --node NODE. The tool has its own tags and metadata only in `gossip shell --member`.");
        }

        var id = name is null ? node.Id : call.FindMember(node, name).Id;
        await node.UpdateAsync(id, change, call.Token);
        call.Output.Line(new NodeResult(id), "changed");
        return ExitCode.Success;
    }
}
