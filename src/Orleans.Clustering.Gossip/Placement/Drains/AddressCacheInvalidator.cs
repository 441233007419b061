using Gossip;
using Gossip.Silos;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Makes all silos forget the addresses of grains that this silo has deactivated. A silo that remembers one sends the next call here, and Orleans then
/// activates the grain here without a placement. Thread-safe.
/// </summary>
/// <remarks>The addresses go only after the deactivation. Until then they make calls wait for a grain that is still saving while it is disposed.</remarks>
internal sealed class AddressCacheInvalidator(
    GossipNode node, AddressCaches caches, SiloManifests manifests, ILocalSiloDetails self, IOptions<GossipPlacementOptions> options)
{
    /// <summary>A quarter of <see cref="SiloCommandHandler.MaxOrderBytes"/>, which leaves room for Base64 and a long last key.</summary>
    private const int BatchBytes = SiloCommandHandler.MaxOrderBytes / 4;

    private const int BytesAroundId = 24;

    /// <summary>How long a silent silo holds up the next batch for the others.</summary>
    private static readonly TimeSpan BatchTimeout = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private readonly Queue<GrainId> _waiting = new();
    private bool _isSending;

    /// <summary>Completes when the silos have confirmed all recalls so far, or have missed their time. Never fails.</summary>
    public Task Answered { get; private set; } = Task.CompletedTask;

    public void Recall(GrainId grain)
    {
        caches.Forget(self.SiloAddress, grain);
        lock (_gate)
        {
            _waiting.Enqueue(grain);
            if (!_isSending)
            {
                _isSending = true;
                Answered = Task.WhenAll(Answered, Task.Run(SendAllAsync, CancellationToken.None));
            }
        }
    }

    private async Task SendAllAsync()
    {
        List<Task> unanswered = [];
        while (TakeBatch() is [_, ..] batch)
        {
            var sending = SendAsync(batch);
            await sending.WaitAsync(BatchTimeout, TimeProvider.System).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            unanswered.RemoveAll(static earlier => earlier.IsCompleted);
            unanswered.Add(sending);
        }

        await Task.WhenAll(unanswered).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private GrainKey[] TakeBatch()
    {
        lock (_gate)
        {
            List<GrainKey> batch = [];
            var bytes = 0;
            while (bytes < BatchBytes && _waiting.TryDequeue(out var grain))
            {
                var key = new GrainKey(grain.Type.AsSpan().ToArray(), grain.Key.AsSpan().ToArray());
                bytes += key.Type.Length + key.Key.Length + BytesAroundId;
                batch.Add(key);
            }

            _isSending = batch.Count > 0;
            return [.. batch];
        }
    }

    /// <summary>If a silo misses the order, its next call activates the grain here, and the grain is then treated as a stray.</summary>
    private async Task SendAsync(GrainKey[] batch)
    {
        var others = node.Messages.HostLink.Silos
            .Where(member => !member.IsLocal && SiloAddressMetadata.SiloOf(member) is { } silo && manifests.PublishesShapes(silo));
        var orders = others.Select(silo => new SiloCommandClient(node, silo) { Timeout = options.Value.ConfirmationTimeout });
        await Task.WhenAll(orders.Select(each => each.GiveAsync(new SiloCommand(SiloCommandKind.Forget) { Grains = batch }, CancellationToken.None)))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
