using Gossip.PaxosHost;
using Gossip.Runtime;

namespace Gossip.Node;

/// <summary>Warns once if a node with an empty data directory finds no table, because only an operator can end that wait.</summary>
internal sealed class MissingTableWarning(NodeContext node, RegisterHost table) : INodeService, IAsyncDisposable
{
    /// <summary>A node that joins a running cluster has its table well before.</summary>
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(5);

    private Task _waiting = Task.CompletedTask;

    public void Start() => _waiting = node.Runtime.Guard.Watch(Task.Run(WarnAsync));

    public async ValueTask DisposeAsync() => await _waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task WarnAsync()
    {
        await Task.Delay(Delay, node.TimeProvider, node.Stopped).ConfigureAwait(false);
        if (await table.GetStatusAsync(node.Stopped).ConfigureAwait(false) is { IsFounded: false } status)
        {
            PaxosLog.TableMissing(node.Logger, status.Diagnosis);
        }
    }
}
