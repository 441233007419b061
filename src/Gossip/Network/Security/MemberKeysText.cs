using static Gossip.Primitives.ExceptionText;

namespace Gossip.Security;

/// <summary>Writes and reads <see cref="GossipKeyChangeException.Members"/> as text.</summary>
internal static class MemberKeysText
{
    public static string Write(IEnumerable<MemberKeys> members) => Join(members.Select(WriteMember));

    public static MemberKeys[] Read(string text) => [.. Split(text).Select(Split).Select(ReadMember)];

    private static string WriteMember(MemberKeys member) =>
        Join([Of(member.Member), Join(member.Keys.Select(WriteKey)), member.Error is null ? "" : Join([member.Error.Message])]);

    private static MemberKeys ReadMember(string[] parts) => new(
        ToInstance(parts[0]), [.. Split(parts[1]).Select(Split).Select(ReadKey)], Split(parts[2]) is [var error, ..] ? new GossipException(error) : null);

    private static string WriteKey(GossipKeyInfo key) => Join([key.Id, key.Fingerprint, Of((int)key.Cipher), key.IsPrimary ? "1" : "0"]);

    private static GossipKeyInfo ReadKey(string[] parts) => new(parts[0], parts[1], (GossipCipher)ToNumber(parts[2]), parts[3] is "1");
}
