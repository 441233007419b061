namespace Gossip.Fusion;

/// <summary>A change of one cache, with the timestamp of its publication.</summary>
internal sealed record Notification(string Channel, byte[] Bytes, long At)
{
    public const int MessageType = 123;
    public const string ChannelHeader = "channel";
}
