using Gossip.Tests.Hostile;
using Gossip.Transport;
using Xunit;

namespace Gossip.Tests.Transport.Web.Http;

/// <summary>Tests the bytes of HTTP segments, which never change.</summary>
public sealed class HttpSegmentTests
{
    private static readonly HttpSegment Push =
        new(HttpSegmentKind.Push, new UInt128(0x0011223344556677, 0x8899aabbccddeeff), 0x0102, IsLast: true, new byte[] { 0xca, 0xfe });

    [Fact]
    public void Segment_bytes_match_the_documentation() =>
        Assert.Equal("0102010000000002" + "0000000000000102" + "00112233445566778899aabbccddeeff" + "cafe", Convert.ToHexStringLower(Push.ToArray()));

    [Fact]
    public void Segment_round_trips()
    {
        Assert.True(HttpSegment.TryRead(Push.ToArray(), out var read));
        Assert.Equal(Push with { Payload = default }, read with { Payload = default });
        Assert.Equal(Push.Payload.ToArray(), read.Payload.ToArray());
    }

    [Theory]
    [InlineData(0, 0)] // the version
    [InlineData(0, 2)]
    [InlineData(0, (byte)'<')] // a page of HTML
    [InlineData(1, 0)] // the kind
    [InlineData(1, 6)]
    [InlineData(2, 2)] // the end
    [InlineData(4, 0x80)] // a negative length
    [InlineData(5, 0x7f)] // more than a request may bring
    [InlineData(7, 3)] // more than there is
    [InlineData(7, 1)] // less
    [InlineData(8, 0x80)] // a negative offset
    [InlineData(8, 0x7f)] // a value that no link reaches
    public void Segment_with_an_invalid_field_is_refused(int at, byte value)
    {
        var bytes = Push.ToArray();
        bytes[at] = value;
        Assert.False(HttpSegment.TryRead(bytes, out _));
    }

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    public void Segment_parser_reads_or_refuses_any_bytes() => Fuzz.Run(
        "HTTP segment",
        [Push.ToArray(), new HttpSegment(HttpSegmentKind.Open, 0).ToArray()],
        fixedBound: 0,
        boundPerByte: 0,
        static input => HttpSegment.TryReadHeader(input, out _, out _));
}
