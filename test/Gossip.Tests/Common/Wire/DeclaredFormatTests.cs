using Gossip.Coordination;
using Xunit;

namespace Gossip.Tests.Wire;

/// <summary>
/// Digests cover encoded bytes, and voters of all library versions must accept and refuse the same changes. So the generated readers and writers must not
/// change their behaviour.
/// </summary>
public class DeclaredFormatTests
{
    /// <summary>The hashes come from the hand-written readers and writers of commit e20d204f.</summary>
    [Theory]
    [InlineData("AcceptorRequest", "2f6a9dadaef5", "e6bcead0ca30")]
    [InlineData("AcceptorReply", "cae75c7c3b8a", "aa07658fc6c1")]
    [InlineData("AcceptorRecord", "4fb12ee20ce2", "6796790cbe13")]
    [InlineData("Proposal", "e7c9aeebcffb", "4c8601bf3568")]
    [InlineData("ProposalAnswer", "3d7e122a7681", "a1ff7107cd94")]
    [InlineData("TurnMessage", "9b376aee2e07", "e153133607ae")]
    [InlineData("ReplicaIdentity", "0f97daa97f66", "5d7f218e260d")]
    [InlineData("PaxosAnnouncement", "4ff84bfb57c9", "90c037eb4858")] // without its field 12
    [InlineData("Batch", "6d8a03ca83d1", "34acdfcf7719")]
    [InlineData("RegisterValue", "6ba6c35d03d2", "af65bd78febd")]
    [InlineData("TableState", "1d6c2389dd16", "4846355fd909")]
    [InlineData("EncodedTableChange", "514e17ce660f", "d29bd648025c")]
    [InlineData("TableResult", "477f926171a9", "d7e69d0cbb74")]
    [InlineData("CoordinationChange", "a3c632ac8ed0", "4ad120fe62d7")]
    [InlineData("CoordinationResult", "ffb25298a200", "97ff85a0070d")]
    [InlineData("CoordinationEvent", "92e50e264bb7", "232be971f522")]
    [InlineData("CoordinationSnapshot", "92574e61951c", "6b91af21e969")]
    [InlineData("RegisterOrigin", "782a534d90d5", "e658c662bc14")]
    [Slow]
    public void Random_and_mutated_values_give_the_recorded_bytes(string name, string samples, string mutants)
    {
        var format = DeclaredFormat.All[name];

        Assert.Equal((samples, mutants), (DeclaredFormat.Hash(format.Samples(200)), DeclaredFormat.Hash(format.Mutants(2000))));
    }

    /// <summary>
    /// The hashes change only with a format. The readers ignore what no version writes: an explicit zero, a needless address, a number in place of bytes.
    /// </summary>
    [Theory]
    [InlineData("Probe", "6e9f6e2bc1e2")]
    [InlineData("Member", "b9d54c820b56")]
    [InlineData("SyncEntry", "6dbb47346384")]
    [InlineData("JoinReply", "e5190c2808f5")]
    [InlineData("BroadcastRange", "ca925f2f3614")]
    [InlineData("Interests", "162f03cc5d54")]
    [InlineData("KeyReport", "b282958e0047")]
    [InlineData("Explanation", "aeb14871be9a")]
    [InlineData("Lane", "8a64b63c1974")]
    [InlineData("Datagram", "249237df16ae")]
    [InlineData("Address", "2fd4a5706d32")]
    [InlineData("StreamAnswer", "3bb56c355ac5")]
    [InlineData("StreamFrame", "277cda8f079e")]
    [InlineData("StreamOpen", "22183affb101")]
    [InlineData("Envelope", "3f39679da6dc")]
    [InlineData("Answer", "0d3465a00ccd")] // with its field 17
    [InlineData("KeyRequest", "73b3f574c8f4")]
    [InlineData("Publication", "16d69ba5f7e4")]
    [InlineData("ShortEnvelope", "6958cb7d0597")]
    [InlineData("Bundle", "e7724c03c01d")]
    [Slow]
    public void Mutants_of_a_described_format_give_the_recorded_bytes(string name, string mutants) =>
        Assert.Equal(mutants, DescribedFormats.HashMutants(name, 2000));

    /// <summary>
    /// Released versions read conditions and edits with one reader. A voter that refused these bytes would compute another value than they do.
    /// </summary>
    [Theory]
    [InlineData("2001", true)]
    [InlineData("2a0100", true)]
    [InlineData("30ffffffffffffffffff01", true)]
    [InlineData("38ffffffffffffffffff01", true)]
    [InlineData("2801", false)]
    [InlineData("4001", false)]
    public void Condition_may_have_only_the_further_fields_of_an_edit(string field, bool isAccepted)
    {
        var condition = Convert.FromHexString("0801120161" + field);

        Assert.Equal(isAccepted, OperationFormat.TryRead([0x08, 7, 0x72, (byte)condition.Length, .. condition], out _));
    }

    [Fact]
    public void Activity_has_the_released_bytes()
    {
        const string Id = "000102030405060708090a0b0c0d0e0f";
        var activity =
            new NodeActivity { MessagesSent = 1, MessagesReceived = 2, HandlerErrors = 3, MessagesWaiting = 4, HandlersRunning = 5, HealthScore = 6 };
        var probing = activity with { Probed = NodeId.Read(Convert.FromHexString(Id)), RoundTrip = new(7), Time = new(8, TimeSpan.Zero) };

        Assert.Equal("080110021803200428053006", Convert.ToHexStringLower(activity.Encode()));
        Assert.Equal($"0801100218032004280530063a10{Id}40074808", Convert.ToHexStringLower(probing.Encode()));
        Assert.Equal((activity, probing), (NodeActivity.Read(activity.Encode()), NodeActivity.Read(probing.Encode())));
    }

    [Fact]
    public void Internal_operation_with_a_malformed_header_is_still_internal()
    {
        byte[] bytes = [0x9a, 1, 0, .. OperationFormat.Encode(new RestoreState(CoordinationState.Empty))]; // field 19 as bytes

        Assert.True(OperationFormat.TryRead(bytes, out _));
        Assert.True(OperationFormat.IsInternal(bytes));
    }
}
