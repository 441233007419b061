using System.Collections.Concurrent;
using System.IO.Pipelines;
using Docker.DotNet;

namespace Gossip.Testcontainers;

/// <summary>Passes the containers' output to the test, one line at a time. It leaves Testcontainers' one output consumer to the test.</summary>
internal sealed class LogRelay(DockerClient api, Action<string>? write)
{
    /// <summary>How long the last lines may take after the containers have ended.</summary>
    private static readonly TimeSpan LastLines = TimeSpan.FromSeconds(5);

    private readonly ConcurrentBag<Task> _relays = [];
    private readonly Lock _writing = new();
    private bool _isClosed;

    /// <summary>Relays the next run of a container. Call it before the start, so that no line is missed.</summary>
    public async Task AttachAsync(string container, string name)
    {
        if (write is not null)
        {
            var output = await api.Containers.AttachContainerAsync(container, new() { Stream = true, Stdout = true, Stderr = true }).ConfigureAwait(false);
            _relays.Add(RelayAsync(output, name));
        }
    }

    /// <summary>No line follows, because a test's output is closed when the test ends.</summary>
    public async Task CloseAsync()
    {
        await Task.WhenAll(_relays).WaitAsync(LastLines).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_writing)
        {
            _isClosed = true;
        }
    }

    private async Task RelayAsync(MultiplexedStream output, string name)
    {
        var standard = new Pipe();
        var errors = new Pipe();
        var lines = Task.WhenAll(WriteLinesAsync(standard, name), WriteLinesAsync(errors, name));
        using (output)
        {
            await output.CopyOutputToAsync(Stream.Null, standard.Writer.AsStream(), errors.Writer.AsStream(), CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // the engine breaks the connection of a removed container
        }

        await standard.Writer.CompleteAsync().ConfigureAwait(false);
        await errors.Writer.CompleteAsync().ConfigureAwait(false);
        await lines.ConfigureAwait(false);
    }

    private async Task WriteLinesAsync(Pipe pipe, string name)
    {
        using var reader = new StreamReader(pipe.Reader.AsStream());
        while (await reader.ReadLineAsync().ConfigureAwait(false) is { } line)
        {
            Write($"[{name}] {line}");
        }
    }

    private void Write(string line)
    {
        lock (_writing)
        {
            try
            {
                if (!_isClosed)
                {
                    write!(line);
                }
            }
            catch (Exception)
            {
                // xUnit's output throws between two tests of a fixture. A relay that ended would block the container's own writes.
            }
        }
    }
}
