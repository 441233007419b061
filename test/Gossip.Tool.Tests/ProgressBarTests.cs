using Xunit;

namespace Gossip.Tool.Tests;

public sealed class ProgressBarTests
{
    [Theory]
    [InlineData(80, false, 1, 3, "\r[##########--------------------] 1 of 3 grains\e[K\r\e[K")]
    [InlineData(6, false, 0, 0, "\r[----\e[K\r\e[K")]
    [InlineData(80, true, 1, 3, "")]
    [InlineData(null, false, 1, 3, "")]
    public void Bar_is_drawn_and_erased_only_on_a_terminal(int? width, bool isJson, int done, int total, string expected)
    {
        using var output = new StringWriter();

        using (var bar = new ProgressBar(new Terminal(TextReader.Null, output, output, width), isJson, "grains"))
        {
            bar.Show(done, total);
        }

        Assert.Equal(expected, output.ToString());
    }
}
