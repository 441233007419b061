using System.IO.Pipelines;

namespace Gossip.Tool;

/// <summary>Recognizes empty standard input. A command in a container gets no input unless <c>kubectl exec</c> or <c>docker exec</c> has <c>-i</c>.</summary>
internal static class StandardInput
{
    /// <summary>The capacity of a pipe on Linux, which one read can empty.</summary>
    private const int BufferBytes = 64 * 1024;

    /// <summary>Gets the error message for empty input.</summary>
    /// <param name="content">What the command has expected, such as <c>backup</c>.</param>
    public static string DescribeEmpty(string content) =>
        $"Standard input is empty, so there is no {content} to read. "
        + "For a container, pass the input with `kubectl exec -i` or `docker exec -i`. Otherwise check the file or the command that supplies it.";

    /// <summary>Waits for the first bytes of a stream that cannot seek.</summary>
    /// <returns>A stream with all bytes, which owns <paramref name="input"/>. Null if there are none.</returns>
    public static async Task<Stream?> OpenUnlessEmptyAsync(Stream input, CancellationToken cancellationToken)
    {
        var reader = PipeReader.Create(input, new StreamPipeReaderOptions(bufferSize: BufferBytes));

        // A read of standard input ignores cancellation.
        var first = await reader.ReadAsync(cancellationToken).AsTask().WaitAsync(cancellationToken);
        if (first.Buffer.IsEmpty)
        {
            await reader.CompleteAsync();
            return null;
        }

        reader.AdvanceTo(first.Buffer.Start);
        return reader.AsStream();
    }
}
