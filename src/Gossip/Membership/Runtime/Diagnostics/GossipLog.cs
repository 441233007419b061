using Gossip.Security;
using Microsoft.Extensions.Logging;

namespace Gossip.Runtime;

/// <summary>Log messages about the node and its cluster. They name the nodes involved, so that the logs of several nodes can be correlated.</summary>
internal static partial class GossipLog
{
    [LoggerMessage(1, LogLevel.Information, "Gossip node {Node} listens at {Bound} and advertises {Advertised} in cluster '{Cluster}'.")]
    public static partial void Started(ILogger logger, NodeInstance node, string bound, string advertised, string cluster);

    [LoggerMessage(2, LogLevel.Information, "Member {Member} at {Address} is now {After} (was {Before}): {Reason}.")]
    public static partial void StateChanged(ILogger logger, NodeInstance member, string address, MemberState before, MemberState after, string? reason);

    [LoggerMessage(3, LogLevel.Warning, "Member {Member} at {Address} is now {After} (was {Before}): {Reason}.")]
    public static partial void StateWorsened(ILogger logger, NodeInstance member, string address, MemberState before, MemberState after, string? reason);

    [LoggerMessage(4, LogLevel.Information, "Joined the cluster through {Address}.")]
    public static partial void Joined(ILogger logger, string address);

    [LoggerMessage(5, LogLevel.Warning, "Could not join through {Address}: {Problem} The node retries in {Delay}.")]
    public static partial void JoinFailed(ILogger logger, string address, string problem, TimeSpan delay);

    [LoggerMessage(6, LogLevel.Information, "No other node was found that this node could join. {Outlook}")]
    public static partial void Alone(ILogger logger, string outlook);

    [LoggerMessage(
        7,
        LogLevel.Error,
        "Another process at {Address} uses this node's identity {Node} ({Name}). Give each process its own NodeId, or leave NodeId unset. "
            + "Also give each process its own Table.DataDirectory, not a copy.")]
    public static partial void IdentityConflict(ILogger logger, NodeId node, string name, string address);

    [LoggerMessage(
        8,
        LogLevel.Information,
        "The clock has gone back since this node last ran, because the cluster already knows its later generation {Known:x}. The node continues as {Node}.")]
    public static partial void GenerationRaised(ILogger logger, ulong known, NodeInstance node);

    [LoggerMessage(
        9,
        LogLevel.Warning,
        "The cluster has reached its limit of {Count} members, so {Member} at {Address} was refused. Raise GossipOptions.MaxMembers on every node.")]
    public static partial void TableFull(ILogger logger, int count, NodeInstance member, string address);

    [LoggerMessage(10, LogLevel.Information, "The node left the cluster.")]
    public static partial void Left(ILogger logger);

    [LoggerMessage(11, LogLevel.Information, "The node stopped.")]
    public static partial void Stopped(ILogger logger);

    [LoggerMessage(
        12, LogLevel.Warning, "The shutdown took longer than {Timeout}. Unfinished work was cancelled. To allow more time, raise GossipOptions.StopTimeout.")]
    public static partial void StopTimedOut(ILogger logger, TimeSpan timeout);

    [LoggerMessage(13, LogLevel.Critical, "The node stopped because of an internal error. Restart it, and please report the error.")]
    public static partial void PumpFailed(ILogger logger, Exception error);

    [LoggerMessage(
        14, LogLevel.Error, "GossipOptions.AcceptApplicationVersion threw for version '{Version}', so the new node was refused. Correct that function.")]
    public static partial void VersionCheckFailed(ILogger logger, string version, Exception error);

    [LoggerMessage(
        15,
        LogLevel.Warning,
        "A packet from {Address} was refused: it is not encrypted, but this node has EncryptionKeys. Give the sending node the same keys, or stop it.")]
    public static partial void UnsealedRefused(ILogger logger, string address);

    [LoggerMessage(
        16,
        LogLevel.Warning,
        "A packet from {Address} was refused: it is encrypted with key {KeyId}, which this node does not have. "
            + "If keys were changed while one of the two nodes was down, put the current key first in that node's EncryptionKeys and restart it. "
            + "Otherwise compare EncryptionKeys on both sides.")]
    public static partial void UnknownKeyRefused(ILogger logger, string address, string keyId);

    [LoggerMessage(
        17,
        LogLevel.Warning,
        "A packet from {Address} was refused: it could not be decrypted. Compare EncryptionKeys, ClusterName and ServiceId on both sides. "
            + "If they are equal, the packet was forged or damaged.")]
    public static partial void BadSealRefused(ILogger logger, string address);

    [LoggerMessage(
        18,
        LogLevel.Error,
        "The node at {Address} cannot accept connections: {Problem}. It keeps trying, and existing connections stay open. "
            + "The usual cause is too many open files: close some, or raise the limit of the process (ulimit -n).")]
    public static partial void AcceptFailed(ILogger logger, string address, string problem);

    [LoggerMessage(
        129,
        LogLevel.Warning,
        "This node has closed the connection from {Address}. {Problem} If that is not one of your nodes, block it in a firewall. "
            + "Otherwise give this process more memory, or send less at once.")]
    public static partial void NoReceiveRoom(ILogger logger, string address, string problem);

    [LoggerMessage(
        19, LogLevel.Error, "A NodeGroup callback threw for member {Member}. The group keeps running, but the callback's work for this member was not done.")]
    public static partial void GroupFunctionFailed(ILogger logger, NodeInstance member, Exception error);

    [LoggerMessage(21, LogLevel.Error, "A hook threw on {Event}. It continues with the next event.")]
    public static partial void HookFailed(ILogger logger, string @event, Exception exception);

    [LoggerMessage(22, LogLevel.Warning, "The web server at {Address} refuses this node's bearer token. Give every node the same GossipOptions.Web.Token.")]
    public static partial void TokenRefused(ILogger logger, string address);

    [LoggerMessage(23, LogLevel.Warning, "No TLS connection with {Address}: {Problem}")]
    public static partial void TlsRefused(ILogger logger, string address, string problem);

    [LoggerMessage(
        24,
        LogLevel.Warning,
        "Node {Node} at {Address} sent a packet as node {Claimed}, which its certificate does not allow. "
            + "The connection was closed. Stop that node and investigate it.")]
    public static partial void Impostor(ILogger logger, NodeId node, string address, NodeId claimed);

    [LoggerMessage(27, LogLevel.Information, "The node does not use UDP, because TLS does not protect it. To use UDP, set EncryptionKeys.")]
    public static partial void NoDatagrams(ILogger logger);

    [LoggerMessage(
        29,
        LogLevel.Warning,
        "The tag '{Tag}' contains a comma, but is treated as one tag. If you meant several tags, add each to GossipOptions.Tags as a separate entry.")]
    public static partial void TagWithComma(ILogger logger, string tag);

    [LoggerMessage(
        30,
        LogLevel.Warning,
        "{Option} is '{Text}', in which {Variable} was not replaced by its value. The library does not expand variables. "
            + "Write the value itself, or define the variable in the shell or orchestrator that sets the option.")]
    public static partial void VariableKept(ILogger logger, string option, string text, string variable);

    [LoggerMessage(
        124,
        LogLevel.Warning,
        "{Option} is '{Text}', including the part from '#' on. If that is meant as a comment, move it to a line of its own. "
            + "That changes the value, so data and names that use it must move too.")]
    public static partial void CommentKept(ILogger logger, string option, string text);

    [LoggerMessage(
        31,
        LogLevel.Warning,
        "The node advertises {Address}, but listens only on loopback, because BindAddress is not set. "
            + "Set BindAddress to 0.0.0.0:{Port}, unless a proxy on this machine forwards to the node.")]
    public static partial void ListensOnLoopback(ILogger logger, string address, int port);

    [LoggerMessage(44, LogLevel.Warning, "Node {Node} at {Address} was refused as a member, because {Reason}.")]
    public static partial void NewcomerRefused(ILogger logger, NodeInstance node, string address, string? reason);

    [LoggerMessage(
        47,
        LogLevel.Information,
        "Seed {Address} is not responding ({Failure}). That is normal while its node restarts or has not started yet. This node keeps trying.")]
    public static partial void SeedAbsent(ILogger logger, string address, JoinFailure failure);

    [LoggerMessage(48, LogLevel.Information, "{Count} more seeds failed for the same reason ({Failure}). The first ones are named above.")]
    public static partial void MoreSeedsFailed(ILogger logger, int count, JoinFailure failure);

    [LoggerMessage(
        50,
        LogLevel.Warning,
        "Member {Member} changed the keys of this node ({Action} {KeyId}): it now has {Keys}. "
            + "Make the same change to EncryptionKeys in this node's configuration, or a restart restores the old keys. "
            + "If no operator of yours did this, an attacker has a key: see docs/operations/security.md.")]
    public static partial void KeysChanged(ILogger logger, NodeInstance member, KeyAction action, string keyId, GossipKeys keys);

    [LoggerMessage(49, LogLevel.Error, "The node is stopping. {Reason}")]
    public static partial void Yielded(ILogger logger, string reason);

    [LoggerMessage(51, LogLevel.Warning, "Member {Member} asked this node to change its keys ({Action} {KeyId}), which was refused: {Reason}")]
    public static partial void KeyChangeRefused(ILogger logger, NodeInstance member, KeyAction action, string keyId, string reason);

    [LoggerMessage(
        52,
        LogLevel.Warning,
        "The node at {Address} cannot decrypt this node's packets, which use key {KeyId}. If keys were changed while that node was down, "
            + "put that key first in its EncryptionKeys and restart it. Otherwise compare EncryptionKeys, ClusterName and ServiceId on both sides.")]
    public static partial void NotUnderstood(ILogger logger, string address, string keyId);

    [LoggerMessage(
        53,
        LogLevel.Warning,
        "Traffic from {Address} was dropped unread, because the address is in none of the AllowedNetworks. "
            + "So far, {Count} datagrams and connections were dropped. "
            + "If that address belongs to a cluster node, add its network to AllowedNetworks on every node.")]
    public static partial void NetworkRefused(ILogger logger, string address, long count);

    [LoggerMessage(56, LogLevel.Warning, "{Diagnosis}")]
    public static partial void UdpBlocked(ILogger logger, string diagnosis);

    [LoggerMessage(57, LogLevel.Information, "UDP works again, or the members that it did not reach have left or died.")]
    public static partial void UdpWorks(ILogger logger);

    [LoggerMessage(88, LogLevel.Error, "This node has found a node with a different table. {Text}")]
    public static partial void OtherTable(ILogger logger, string? text);

    [LoggerMessage(
        90,
        LogLevel.Warning,
        "{Requester} has asked this node to leave the cluster. If the node runs in a host, the host stops. Otherwise the node's calls fail until JoinAsync.")]
    public static partial void LeaveRequested(ILogger logger, NodeInstance requester);

    [LoggerMessage(91, LogLevel.Error, "This node was asked to leave the cluster, but that failed. Stop the process.")]
    public static partial void RequestedLeaveFailed(ILogger logger, Exception error);

    [LoggerMessage(95, LogLevel.Warning, "This client removes {Member} only from its own member list, because no member has removed it. {Reason}")]
    public static partial void ForgottenLocally(ILogger logger, string member, string reason);

    [LoggerMessage(
        96,
        LogLevel.Information,
        "The connection to {Address} stopped responding, and was replaced by a new one. If this recurs every few seconds, the path MTU is probably too small. "
        + "Otherwise check for packet loss, and that NAT and firewalls keep idle connections for more than {Seconds} s.")]
    public static partial void ConnectionReplaced(ILogger logger, string address, int seconds);

    [LoggerMessage(
        97,
        LogLevel.Warning,
        "The process at {Address} has this node's identity. "
        + "This node waits up to {Timeout} for it to stop, and otherwise fails to start. Give each process its own NodeId, or leave it unset.")]
    public static partial void AwaitsDuplicate(ILogger logger, string address, TimeSpan timeout);

    [LoggerMessage(125, LogLevel.Error, "Background work of the node has ended with an error. If the node still runs, restart it. Please report the error.")]
    public static partial void BackgroundWorkFailed(ILogger logger, Exception error);

    [LoggerMessage(126, LogLevel.Error, "A callback threw when the node cancelled its token. The node continues. "
        + "Catch the exception in the callback that was passed to CancellationToken.Register.")]
    public static partial void TokenCallbackFailed(ILogger logger, Exception error);

    [LoggerMessage(601, LogLevel.Warning, "A request from {Address} to the gossip endpoint was refused with status {Status}: {Reason}")]
    public static partial void RequestRefused(ILogger logger, string address, int status, string reason);
}
