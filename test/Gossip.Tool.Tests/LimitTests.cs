using System.Text.Json;
using Xunit;

namespace Gossip.Tool.Tests;

/// <summary>Endless input, and long lists.</summary>
[Real]
public sealed class LimitTests(ToolCluster cluster) : IClassFixture<ToolCluster>
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("at most 1048576 bytes", "store", "set", "key", "-")]
    [InlineData("more than 33554432 bytes", "send", "200", "-", "--tag", "any")]
    [InlineData("more than 33554432 bytes", "publish", "news", "-")]
    [InlineData("more than 65536 bytes", "keys", "add", "-")]
    [InlineData("more than 4194304 bytes", "shell")]
    public async Task Endless_input_is_refused_with_its_limit(string limit, params string[] verb)
    {
        using var interrupts = new CtrlCHandler();
        using var input = new StreamReader(new Endless());
        await using var error = new StringWriter();
        var terminal = new Terminal(input, TextWriter.Null, error, Width: null) { OpenBinaryInput = static () => new Endless() };

        var exitCode = await GossipCommand.RunAsync([.. verb, .. cluster.Place], terminal, interrupts, cancellationToken: Token);

        Assert.Contains(limit, error.ToString(), StringComparison.Ordinal);
        Assert.Equal(ExitCode.Usage, exitCode);
    }

    [Fact]
    public async Task Command_that_prints_without_end_is_killed()
    {
        using var interrupts = new CtrlCHandler();
        var line = SystemShell.Line("yes", $"for /l %i in () do @echo {new string('y', 4000)}");

        var error = await Assert.ThrowsAsync<ToolException>(
            () => new JobRunner(interrupts, grace: null, Token).RunShellAsync(line, default, new Dictionary<string, string>(), Token));

        Assert.Contains("more than 33554432 bytes", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a\r\nb\rc\n\nd")]
    [InlineData("a\n")]
    public void Lines_end_as_for_a_reader(string text)
    {
        using var ours = new StringReader(text);
        using var expected = new StringReader(text);

        Assert.All(Enumerable.Range(0, 6), _ => Assert.Equal(expected.ReadLine(), BoundedInputReader.OfShellLine.ReadLine(ours)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Long_list_is_written_while_it_arrives_and_one_wide_value_widens_no_line(bool isJson)
    {
        const int Count = 30_000;
        await using var text = new StringWriter();
        var output = new OutputWriter(new Terminal(TextReader.Null, TextWriter.Synchronized(text), TextWriter.Null, Width: null), isJson);
        Column<string>[] columns = [new("KEY", static _ => "key"), new("VALUE", static value => value)];

        await output.TableAsync(ListAsync(), columns, Token);

        var lines = text.ToString().Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(Count + 1, isJson ? JsonElement.Parse(Assert.Single(lines)).GetArrayLength() : lines.Length - 1);
        Assert.InRange(text.GetStringBuilder().Length, 1_000_000, 1_000_000 + (20 * Count));

        async IAsyncEnumerable<string> ListAsync()
        {
            yield return new string('x', 1_000_000);
            await Gossip.Tests.Transport.Awaiting.UntilAsync(() => text.GetStringBuilder().Length > 0);
            for (var i = 0; i < Count; i++)
            {
                yield return "small value";
            }
        }
    }

    private sealed class Endless : MemoryStream
    {
        public override int Read(byte[] buffer, int offset, int count)
        {
            buffer.AsSpan(offset, count).Fill((byte)'y');
            return count;
        }
    }
}
