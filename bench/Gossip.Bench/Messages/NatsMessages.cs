using System.Globalization;
using System.Text;
using System.Threading.Channels;
using Gossip.Bench.Clusters;
using Gossip.Bench.Machine;
using Gossip.Bench.Reports;

namespace Gossip.Bench.Messages;

/// <summary>The peer: NATS with its defaults. A server runs between a publisher in this process and a subscriber in another.</summary>
/// <param name="agent">The verb that starts the subscriber.</param>
internal abstract class NatsMessages(string agent) : IMessageSide
{
    /// <summary>The subject of one-way messages, which the subscriber counts.</summary>
    public const string OneWay = "one";

    /// <summary>The subject of requests for that count.</summary>
    public const string Handled = "handled";

    /// <summary>The subject of requests that return their content.</summary>
    public const string Echo = "echo";

    protected static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private const string Program = "nats-server";
    private const int Port = 24222;

    private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();
    private MemberProcess? _server;
    private MemberProcess? _subscriber;
    private long _sent;

    public Side Side => Side.Peer;

    public TimeSpan ProcessorTime => Environment.CpuUsage.TotalTime + _server!.Status.ProcessorTime + _subscriber!.Status.ProcessorTime;

    /// <summary>Gets the version, or null when the peer is not installed.</summary>
    public static async Task<string?> FindVersionAsync()
    {
        var (succeeded, output) = await ShellCommand.RunAsync(Program, "--version");
        return succeeded ? output.Trim() : null;
    }

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        var none = new Dictionary<string, string>(StringComparer.Ordinal);
        var place = new Place(Place.Loopback, null);
        _server = new MemberProcess(0, place, [Program, "--addr", Place.Loopback, "--port", $"{Port}", "--log", "/dev/null"], none, static (_, _) => { });
        await Task.Delay(TimeSpan.FromSeconds(1), cancellationToken);
        _subscriber = new MemberProcess(1, place, [.. AgentProgram.Running.Command, agent, $"{Port}"], none, (_, line) => _lines.Writer.TryWrite(line));
        await _lines.Reader.ReadAsync(cancellationToken).AsTask().WaitAsync(Patience, cancellationToken);
        await ConnectAsync(Port, cancellationToken);
    }

    public ValueTask SendAsync(byte[] content, CancellationToken cancellationToken)
    {
        _sent++;
        return PublishAsync(content);
    }

    public async Task<long> WhenHandledAsync(CancellationToken cancellationToken)
    {
        var quiet = TimeSpan.Zero;
        for (long before = -1, handled = await HandledAsync(cancellationToken); handled < _sent; before = handled, handled = await HandledAsync(cancellationToken))
        {
            quiet = handled == before ? quiet + TimeSpan.FromMilliseconds(5) : TimeSpan.Zero;
            if (quiet > TimeSpan.FromSeconds(5))
            {
                throw new MeasurementException($"NATS lost {_sent - handled} of {_sent} messages");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(5), cancellationToken);
        }

        return _sent;
    }

    public Task RequestAsync(byte[] content, CancellationToken cancellationToken) => AskAsync(Echo, content, cancellationToken);

    public async ValueTask DisposeAsync()
    {
        await DisconnectAsync();
        foreach (var process in new[] { _subscriber, _server })
        {
            if (process is not null)
            {
                await process.DisposeAsync();
            }
        }
    }

    protected abstract Task ConnectAsync(int port, CancellationToken cancellationToken);

    protected abstract ValueTask DisconnectAsync();

    /// <summary>Publishes a one-way message.</summary>
    protected abstract ValueTask PublishAsync(byte[] content);

    /// <summary>Sends a request, and returns the content of the reply.</summary>
    protected abstract Task<byte[]> AskAsync(string subject, byte[] content, CancellationToken cancellationToken);

    private async Task<long> HandledAsync(CancellationToken cancellationToken) =>
        long.Parse(Encoding.ASCII.GetString(await AskAsync(Handled, [], cancellationToken)), CultureInfo.InvariantCulture);
}
