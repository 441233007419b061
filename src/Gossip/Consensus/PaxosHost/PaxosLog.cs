using Gossip.Paxos;
using Gossip.Primitives;
using Microsoft.Extensions.Logging;

namespace Gossip.PaxosHost;

/// <summary>
/// Log messages about registers. A register is a value that is replicated by consensus: either the table or the lock store. Its voters are the members that
/// take part in the consensus. A successor is a new register that replaces one whose majority is permanently lost.
/// </summary>
internal static partial class PaxosLog
{
    public static void Report(ILogger logger, RegisterRole role, in PaxosEvent paxosEvent)
    {
        var register = role.Name;
        switch (paxosEvent.Kind)
        {
            case PaxosEventKind.Joined:
                Joined(logger, register, paxosEvent.Text);
                break;
            case PaxosEventKind.EpochChanged:
                EpochChanged(logger, register, paxosEvent.Text);
                break;
            case PaxosEventKind.Reconfiguring:
                Reconfiguring(logger, register, paxosEvent.Text);
                break;
            case PaxosEventKind.ReconfigurationFailed:
                ReconfigurationFailed(logger, register, paxosEvent.Text);
                break;
            case PaxosEventKind.StoreSuperseded:
                StoreSuperseded(logger, paxosEvent.Text);
                break;
            case PaxosEventKind.ForeignCluster:
                ForeignCluster(logger, register, paxosEvent.Text);
                break;
            case PaxosEventKind.Lost:
                Lost(logger, register, paxosEvent.Text);
                break;
            case PaxosEventKind.Superseded:
                Superseded(logger, register, paxosEvent.Text);
                break;
            case PaxosEventKind.GaveWay:
                GaveWay(logger, register, paxosEvent.Text);
                break;
            case PaxosEventKind.Adopted:
                Adopted(logger, register, paxosEvent.Text);
                break;
            case PaxosEventKind.RivalSuccessor:
                RivalSuccessor(logger, register, paxosEvent.Text);
                break;
            case PaxosEventKind.Succeeding:
                Succeeding(logger, register, paxosEvent.Text);
                break;
            case PaxosEventKind.BeginningEmpty:
                BeginningEmpty(logger, register);
                break;
            case PaxosEventKind.Recovering:
                Recovering(logger, register, paxosEvent.Text);
                break;
            case PaxosEventKind.Transferred:
                Transferred(logger, register, paxosEvent.Text);
                break;
        }
    }

    [LoggerMessage(60, LogLevel.Debug, "This node found the cluster's {Register} ({Lineage}).")]
    public static partial void Joined(ILogger logger, string register, string lineage);

    [LoggerMessage(61, LogLevel.Information, "The {Register} is now kept by these voters: {Configuration}.")]
    public static partial void EpochChanged(ILogger logger, string register, string configuration);

    [LoggerMessage(62, LogLevel.Information, "The {Register}'s voters are changing to {Voters}.")]
    public static partial void Reconfiguring(ILogger logger, string register, string voters);

    [LoggerMessage(
        63,
        LogLevel.Warning,
        "Could not change the {Register}'s voters to {Voters}, because a new voter did not respond in time. The node retries while the change is needed.")]
    public static partial void ReconfigurationFailed(ILogger logger, string register, string voters);

    [LoggerMessage(
        64,
        LogLevel.Error,
        "Split brain: a member uses the {Register} of another cluster. {Text}. Two clusters never merge. "
            + $"{DataLossWarning.CompareFirst} The side that you stop loses its data, so export its store. "
            + "Then follow \"Two clusters\" in docs/orleans/recovery.md.")]
    public static partial void ForeignCluster(ILogger logger, string register, string text);

    [LoggerMessage(
        65,
        LogLevel.Error,
        "This node cannot write to its data directory. It retries, and does not vote on the {Register} until it succeeds. "
            + "Another node may replace it as a voter. Free disk space, check the disk, or correct the permissions of Table.DataDirectory.")]
    public static partial void StoreFailed(ILogger logger, string register, Exception error);

    [LoggerMessage(
        66,
        LogLevel.Critical,
        "An internal error stopped this node's access to the {Register}. The node neither votes nor reads until it is restarted. Please report the error.")]
    public static partial void PumpFailed(ILogger logger, string register, Exception error);

    [LoggerMessage(
        67,
        LogLevel.Warning,
        "This node is shutting down before another node has replaced it as a voter, "
            + "so the {Register} may have no majority until this node is back. To allow more time, raise GossipOptions.StopTimeout.")]
    public static partial void VoteNotGivenAway(ILogger logger, string register);

    [LoggerMessage(68, LogLevel.Information, "This node is recovering the {Register} from {Source}.")]
    public static partial void Succeeding(ILogger logger, string register, string source);

    [LoggerMessage(
        69,
        LogLevel.Warning,
        "This node is shutting down before another node has confirmed receiving its copy of the {Register}, "
            + "so data may be lost. To allow more time, raise GossipOptions.StopTimeout.")]
    public static partial void CopyNotHandedOver(ILogger logger, string register);

    [LoggerMessage(
        70,
        LogLevel.Error,
        "This node's metadata is full, so it cannot announce itself as a voter of the {Register}. "
            + "Remove some tags or metadata, or raise GossipOptions.MaxMetadataBytes on every node.")]
    public static partial void NoticeRefused(ILogger logger, string register, Exception error);

    [LoggerMessage(
        71,
        LogLevel.Error,
        "This node has stopped voting, because its data directory is a copy or a restored backup: {Witness} has seen a newer version. "
            + $"Move the directory away and restart the node. {DataLossWarning.OfDirectory}.")]
    public static partial void StoreSuperseded(ILogger logger, string witness);

    [LoggerMessage(72, LogLevel.Information, "This node stores its copy of the {Register} in {Directory}.")]
    public static partial void StoreOpened(ILogger logger, string register, string directory);

    [LoggerMessage(73, LogLevel.Information, "This node can write to its data directory again, and votes if it is a voter.")]
    public static partial void StoreRecovered(ILogger logger);

    [LoggerMessage(
        74,
        LogLevel.Error,
        "This node cannot use its data directory. It does not vote on the {Register} until it is restarted, and another node replaces it as a voter. "
            + "Repair the directory or its disk, then restart the node.")]
    public static partial void StoreLost(ILogger logger, string register, Exception error);

    [LoggerMessage(
        76, LogLevel.Error, "This node could not open its copy of the store. It retries. The exception gives the cause.")]
    public static partial void CoordinationNotOpened(ILogger logger, Exception error);

    [LoggerMessage(
        77,
        LogLevel.Warning,
        "The data directories {Directories} belong to replicas that are not running. They may hold votes that the table or the store needs, "
            + "so start one replica for each directory. If the cluster has all its voters without them, they are only outdated copies.")]
    public static partial void DirectoriesUnused(ILogger logger, string directories);

    [LoggerMessage(
        78,
        LogLevel.Warning,
        "The data directory {Directory} is moving from cluster {Former} to cluster {Current}, and keeps its data. "
            + "The table and the store work in the cluster that has a majority of their voters' directories, and are unavailable in the other one.")]
    public static partial void ClusterRenamed(ILogger logger, string directory, string former, string current);

    [LoggerMessage(
        80,
        LogLevel.Error,
        "A majority of the {Register}'s voters has permanently lost its data: {Text}. The initial nodes are recovering the {Register} from the latest copy "
            + "that a reachable member has. Writes that only the lost voters had are gone.")]
    public static partial void Lost(ILogger logger, string register, string text);

    [LoggerMessage(
        81,
        LogLevel.Warning,
        "The {Register} was recovered: {Text}. The last writes before the loss may be missing, and the {Register}'s version has jumped.")]
    public static partial void Superseded(ILogger logger, string register, string text);

    [LoggerMessage(
        82,
        LogLevel.Error,
        "Split brain: a member uses a different recovery of the same {Register}. {Text}. The two never merge. "
            + $"{DataLossWarning.CompareFirst} The side that you stop loses its writes since the split, so export its store. "
            + "Then follow \"Two clusters\" in docs/orleans/recovery.md.")]
    public static partial void RivalSuccessor(ILogger logger, string register, string text);

    [LoggerMessage(
        83,
        LogLevel.Warning,
        "At an operator's request, this node is recovering the {Register} {Text}. Stop all nodes that still use the old {Register}.")]
    public static partial void Recovering(ILogger logger, string register, string text);

    [LoggerMessage(
        84, LogLevel.Information, "This node switched to the {Register} that the other members use, because its previous one has no majority: {Text}.")]
    public static partial void Adopted(ILogger logger, string register, string text);

    [LoggerMessage(
        132,
        LogLevel.Error,
        "This node has given up its {Register}, because the other members have another: {Text}. Seeds without data directories restarted out of their reach. "
            + "What this side wrote or locked is lost. To prevent that, use three seeds or data directories.")]
    public static partial void GaveWay(ILogger logger, string register, string text);

    [LoggerMessage(79, LogLevel.Information, "This node has fetched a full copy of the {Register}: {Text}.")]
    public static partial void Transferred(ILogger logger, string register, string text);

    [LoggerMessage(
        85,
        LogLevel.Warning,
        "The log of the {Register} ended in an incomplete write, which is normal after a crash or a power failure. "
            + "This node has truncated {Cut}, and continues. If neither happened, check the disk.")]
    public static partial void LogCut(ILogger logger, string register, string cut);

    [LoggerMessage(
        86,
        LogLevel.Error,
        "This node's copy of the {Register} is damaged: the file '{File}' {Problem}. The files were moved to {Folder}. The node votes again once it has "
            + "fetched a new copy, which needs a majority of the voters. Check the disk, and delete that folder when the node is healthy.")]
    public static partial void StoreDamaged(ILogger logger, string register, string file, string problem, string folder);

    [LoggerMessage(
        87,
        LogLevel.Warning,
        "This node saved its old copy of the recovered {Register} as {File}. If the node was down during the recovery, "
            + "that file can hold writes that are now missing. `gossip store import` reads a .backup file. Delete the file after you have checked the data.")]
    public static partial void CopySetAside(ILogger logger, string register, string file);

    [LoggerMessage(89, LogLevel.Error, $"The {{Register}} is restarting empty, {UnavailabilityDiagnosis.WhyEmpty}.")]
    public static partial void BeginningEmpty(ILogger logger, string register);

    [LoggerMessage(
        111,
        LogLevel.Warning,
        "The seeds must list all nodes, but do not list this one ({Address}). It loses its locks, and cannot vote or write until it is listed. "
        + $"Stop it, or have the platform list it. {KubernetesHints.Service}.")]
    public static partial void Unlisted(ILogger logger, string address);

    [LoggerMessage(117, LogLevel.Warning, "{Problem} The directory is '{Directory}'.")]
    public static partial void FlushIsSlow(ILogger logger, string problem, string? directory);

    [LoggerMessage(120, LogLevel.Warning, "The seeds must list all nodes, but that list is unusable: {Problem}.")]
    public static partial void ListUnusable(ILogger logger, string problem);

    [LoggerMessage(121, LogLevel.Warning, "{Problem}")]
    public static partial void SeedsOutvoted(ILogger logger, string problem);

    [LoggerMessage(123, LogLevel.Warning, "{Problem}")]
    public static partial void TableMissing(ILogger logger, string problem);
}
