using Gossip.Primitives;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Orleans.Runtime.Messaging;

namespace Orleans.Clustering.Gossip;

/// <summary>What a guard is made of.</summary>
/// <param name="Node">The silo or client.</param>
/// <param name="ClusterId">The id to which each proof is bound.</param>
/// <param name="Timeout">The time in which the other side must prove its key.</param>
/// <param name="Time">The clock.</param>
/// <param name="Services">The services for Orleans' TLS.</param>
/// <param name="Logger">The logger for refusals.</param>
internal sealed record GuardSettings(IGuardedNode Node, string ClusterId, TimeSpan Timeout, TimeProvider Time, IServiceProvider Services, ILogger Logger);

/// <summary>What the two ends of a guarded connection share.</summary>
internal abstract class ConnectionGuard(GuardSettings settings) : IConnectionMiddleware
{
    private const int RefusalsLoggedAMinute = 5;

    private readonly Throttle _refusals = new(settings.Time, TimeSpan.FromMinutes(1), RefusalsLoggedAMinute);

    protected GuardSettings Settings { get; } = settings;

    protected KeyProof Proof { get; } = new(settings.Node.Level, settings.ClusterId);

    protected KeyDerivedTls Tls { get; } = new(settings.Services, settings.Timeout);

    protected UnprovenConnections Unproven { get; } = new(settings.Node, settings.Time);

    /// <summary>Orleans' test clusters connect their silos and their own client without a port, so no other process can get in.</summary>
    public static bool IsInMemory(ConnectionContext connection) => connection.GetType().Assembly.GetName().Name == ReplacedClusteringCheck.TestingHost;

    public Task OnConnectionAsync(ConnectionContext context, ConnectionDelegate next) => IsInMemory(context) ? next(context) : GuardAsync(context, next);

    /// <summary>Whether an exception says only that the connection has ended, or that the time is over.</summary>
    protected static bool IsEnd(Exception error) => error is IOException or OperationCanceledException;

    protected abstract Task GuardAsync(ConnectionContext connection, ConnectionDelegate next);

    protected bool MayLogRefusal() => _refusals.TryAcquire();

    /// <summary>Runs a handshake, and cancels it when its time is over or its connection has closed.</summary>
    protected async Task<T> InTimeAsync<T>(ConnectionContext connection, Func<CancellationToken, Task<T>> shakeHands)
    {
        using var deadline = new CancellationTokenSource(Settings.Timeout, Settings.Time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, connection.ConnectionClosed);
        return await shakeHands(end.Token).ConfigureAwait(false);
    }
}
