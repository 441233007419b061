using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>The parts of a packet that decide whether it is accepted, if its sender is not a present member.</summary>
/// <param name="Mark">The sender's table, or null if the packet names none.</param>
/// <param name="Call">The packet's call, or null.</param>
/// <param name="IsJoin">Whether the packet has a join request or reply.</param>
internal readonly record struct NonMemberPacket(TableIdTag? Mark, TableAnnouncement? Call, bool IsJoin)
{
    public static NonMemberPacket Read(ReadOnlySpan<byte> body)
    {
        var packet = default(NonMemberPacket);
        var reader = new WireReader(body);
        while (reader.Next())
        {
            if (reader.Type != WireType.Bytes)
            {
                continue;
            }

            packet = (MessageKind)reader.Field switch
            {
                MessageKind.TableIdTag when TableIdTag.TryRead(reader.Bytes, out var mark) => packet with { Mark = mark },
                MessageKind.TableAnnouncement when packet.Call is null && TableAnnouncement.TryRead(reader.Bytes, out var call) => packet with { Call = call },
                MessageKind.JoinRequest or MessageKind.JoinReply => packet with { IsJoin = true },
                _ => packet,
            };
        }

        return packet;
    }
}
