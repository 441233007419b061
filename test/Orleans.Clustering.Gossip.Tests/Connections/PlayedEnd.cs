using System.IO.Pipelines;
using Gossip.Security;
using Gossip.Tests;
using Gossip.Tests.Security;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>One end of a connection in memory: a guard, and behind it a stand-in for Orleans that exchanges a preamble and then one call.</summary>
internal sealed class PlayedEnd(GrainConnections level, params RingKey[] keys) : IGuardedNode
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public static readonly byte[] Call = [.. "a call with a secret"u8];

    private static readonly byte[] Preamble = [.. "the first message of Orleans"u8];
    private static readonly IServiceProvider Services = new ServiceCollection().BuildServiceProvider();

    public GrainConnections Level => level;

    public KeyRing Keys { get; } = keys.Aggregate(KeyRing.Empty, static (ring, key) => ring.With(key));

    public string ClusterId { get; init; } = "shop";

    public bool KnowsOpenSilo { get; set; }

    bool IGuardedNode.AdmitsUnproven => KnowsOpenSilo;

    bool IGuardedNode.KeepsUnproven => KnowsOpenSilo;

    /// <summary>Whether the stand-in keeps its connection after the call.</summary>
    public bool Stays { get; init; }

    public LogLines Log { get; } = new();

    /// <summary>Whether Orleans has read anything of the other side.</summary>
    public bool WasReached { get; private set; }

    public bool GotCall { get; private set; }

    public ListenerGuard Listener => field ??= new(Settings);

    private GuardSettings Settings => new(this, ClusterId, Timeout, VirtualRun.TimeOfTest, Services, Log);

    public Task ListenAsync(ConnectionContext connection) => RunAsync(Listener, connection);

    public Task DialAsync(ConnectionContext connection) => RunAsync(new DialerGuard(Settings), connection);

    private async Task RunAsync(ConnectionGuard guard, ConnectionContext connection)
    {
        try
        {
            await (level == GrainConnections.Open ? PlayOrleansAsync(connection) : guard.OnConnectionAsync(connection, PlayOrleansAsync));
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // Orleans logs it, and closes the connection.
        }

        connection.Abort();
    }

    private async Task PlayOrleansAsync(ConnectionContext connection)
    {
        var transport = connection.Transport;
        var preamble = await ExchangeAsync(transport, Preamble);
        WasReached = true;
        if (preamble.StartsWith(Preamble))
        {
            GotCall = (await ExchangeAsync(transport, Call)).SequenceEqual(Call);
        }

        await Task.Delay(Stays ? System.Threading.Timeout.InfiniteTimeSpan : TimeSpan.FromSeconds(1), VirtualRun.TimeOfTest, connection.ConnectionClosed);
    }

    /// <summary>Reads and writes at once, as a silo does.</summary>
    private static async Task<byte[]> ExchangeAsync(IDuplexPipe transport, byte[] message)
    {
        var reading = HandshakeFrames.ReadAsync(transport.Input, CancellationToken.None);
        await Task.WhenAll(reading, HandshakeFrames.WriteAsync(transport.Output, message, CancellationToken.None));
        return await reading;
    }
}
