using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Wire;

public sealed class SharedBytesTests
{
    private readonly byte[] _source = new byte[800];

    [Theory]
    [InlineData(700, true)]
    [InlineData(699, false)]
    public void Field_that_outlives_its_array_keeps_at_most_an_eighth_of_it_alive(int length, bool isShared)
    {
        using var scope = SharedBytes.Largest(_source.AsMemory(50, 700));

        Assert.Equal(isShared, SharedBytes.Keep(_source.AsSpan(50, length)).Span.Overlaps(_source));
    }

    [Fact]
    public void Bytes_of_another_array_and_those_after_the_scope_are_copied()
    {
        var other = new byte[8];
        using (SharedBytes.All(_source))
        {
            Assert.True(SharedBytes.Keep(_source.AsSpan(1, 2)).Span.Overlaps(_source));
            Assert.False(SharedBytes.Keep(other).Span.Overlaps(other));
        }

        Assert.False(SharedBytes.Keep(_source).Span.Overlaps(_source));
    }
}
