using System.Globalization;
using System.Threading.Channels;
using Gossip.Bench.Clusters;

namespace Gossip.Bench.Tables;

/// <summary>A process that keeps the table, as the process that started it sees it.</summary>
internal sealed class AgentProcess : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();
    private readonly MemberProcess _process;

    public AgentProcess(TableAgentArguments arguments) => _process = new MemberProcess(
        arguments.Number, new Place(Place.Loopback, null), [.. AgentProgram.Running.Command, .. arguments.ToArray()], AgentProgram.Settings, (_, line) => _lines.Writer.TryWrite(line));

    public Task WhenReadyAsync(CancellationToken cancellationToken) => NextAsync(cancellationToken);

    public async Task<TableAgentStatus> ReadStatusAsync(CancellationToken cancellationToken)
    {
        _process.Command(TableAgent.Status);
        var line = await NextAsync(cancellationToken);
        return TableAgentStatus.Parse(line) ?? throw new MeasurementException($"an agent answered '{line}' instead of its status");
    }

    public async Task<double> CompiledAsync(CancellationToken cancellationToken)
    {
        _process.Command(TableAgent.Compiled);
        return double.Parse(await NextAsync(cancellationToken), CultureInfo.InvariantCulture);
    }

    /// <summary>Lets the process take a lock.</summary>
    public async Task LockAsync(string name, CancellationToken cancellationToken)
    {
        _process.Command($"{TableAgent.Lock} {name}");
        await NextAsync(cancellationToken);
    }

    public void Kill() => _process.Kill();

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    private async Task<string> NextAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await _lines.Reader.ReadAsync(cancellationToken).AsTask().WaitAsync(Patience, cancellationToken);
        }
        catch (TimeoutException)
        {
            throw new MeasurementException("an agent did not answer in time");
        }
    }
}
