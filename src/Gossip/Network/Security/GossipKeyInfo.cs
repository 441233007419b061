using System.Text.Json.Serialization;
using Gossip.Primitives;
using Gossip.Security;

namespace Gossip;

/// <summary>Describes a key without its secret bytes.</summary>
/// <param name="Id">The id that identifies the key in packets: two hexadecimal digits. Two different keys can have the same id.</param>
/// <param name="Fingerprint">The first 16 bytes of a hash of the key, as 32 hexadecimal digits. Unlike the id, it identifies the key uniquely.</param>
/// <param name="Cipher">The cipher that the key is for.</param>
/// <param name="IsPrimary">Whether the node encrypts its packets with this key.</param>
public sealed record GossipKeyInfo(string Id, string Fingerprint, GossipCipher Cipher, bool IsPrimary)
{
    internal static string FormatFingerprint(Bits128 fingerprint) => fingerprint.ToString();

    internal static GossipKeyInfo Of(Bits128 fingerprint, GossipCipher cipher, bool isPrimary) =>
        new(RingKey.FormatId(RingKey.IdOf(fingerprint)), FormatFingerprint(fingerprint), cipher, isPrimary);
}

/// <summary>The keys of one member or client, and the outcome of a key change on it.</summary>
/// <param name="Member">The member or client, which can be this node.</param>
/// <param name="Keys">The keys that the member has after the change, the primary key first. Empty when the member did not answer.</param>
/// <param name="Error">The reason why the change failed on the member, or null if it succeeded.</param>
public sealed record MemberKeys(
    NodeInstance Member, IReadOnlyList<GossipKeyInfo> Keys, [property: JsonConverter(typeof(ErrorJsonConverter))] GossipException? Error)
{
    /// <summary>Whether the member answered and made the change.</summary>
    public bool Succeeded => Error is null;

    internal bool AllowsChanges { get; init; } = true;

    /// <summary>Whether this is a client to which its member does not forward the request. Waiting does not help, so it prevents no key change.</summary>
    internal bool IsOutOfReach => !AllowsChanges && Keys.Count == 0;
}

/// <summary>The outcome of a key change on each member and connected client.</summary>
public sealed class KeyChangeResult
{
    /// <summary>Creates a result from the answer of each member.</summary>
    public KeyChangeResult(IReadOnlyList<MemberKeys> members) => Members = members;

    /// <summary>Gets the outcome for this node, then for each other member that was asked.</summary>
    public IReadOnlyList<MemberKeys> Members { get; }

    /// <summary>Gets the outcome for each other connected client. A member appears here if it answered, but did not list its clients.</summary>
    public IReadOnlyList<MemberKeys> Clients { get; internal init; } = [];

    /// <summary>Whether the change succeeded on all members and clients.</summary>
    public bool Succeeded => !Failed.Any();

    /// <summary>Gets the members and clients on which the change failed.</summary>
    public IEnumerable<MemberKeys> Failed => Members.Concat(Clients).Where(member => !member.Succeeded);

    /// <summary>Lists the key ids of each node, or its error if the change failed. The text is meant for display and logs.</summary>
    /// <returns>For example <c>362a2e4f@4833: 5c*, 9e</c>. The star marks the primary key.</returns>
    public override string ToString() => string.Join("; ", Members.Concat(Clients).Select(static member =>
        $"{member.Member}: {member.Error?.Message ?? string.Join(", ", member.Keys.Select(static key => key.IsPrimary ? key.Id + "*" : key.Id))}"));
}
