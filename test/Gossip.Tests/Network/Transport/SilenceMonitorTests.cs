using Gossip.Tests.Node;
using Gossip.Tests.Security;
using Samples;
using Xunit;

namespace Gossip.Tests.Transport;

/// <summary>Silent connections on real sockets. The world's <c>ForgottenConnections</c> checks the times, and the other kinds of calls.</summary>
[Real]
public sealed class SilenceMonitorTests : IAsyncDisposable
{
    private const int Type = MessageTypeNumber.FirstUser;
    private const string Replaced = "was replaced";

    private readonly ForgetfulProxy[] _proxies = [.. FreePorts.Find(2).Select(static port => new ForgetfulProxy(port))];
    private readonly LocalCluster _cluster = new() { StopsAtOnce = true };
    private readonly LogLines _log = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Way.Tcp, false)]
    [InlineData(Way.Tls, false)]
    [InlineData(Way.Tcp, true)]
    public async Task Forgotten_connection_costs_no_message(Way way, bool isClient)
    {
        await StartAsync(way, isClient);
        var handled = 0;
        using var handler = _cluster[0].Messages.HandleInline(Type, (_, _) => Interlocked.Increment(ref handled));
        await SendAsync();

        Array.ForEach(_proxies, static proxy => proxy.Forget());
        await SendAsync();

        Assert.Equal(2, handled);
        await _log.FirstAsync(Replaced);
    }

    [Theory]
    [InlineData(Way.Tcp)]
    [InlineData(Way.Tls)]
    public async Task Connection_that_stalls_only_from_the_client_is_replaced(Way way)
    {
        await StartAsync(way, isClient: true);
        var handled = 0;
        using var handler = _cluster[0].Messages.HandleInline(Type, (_, _) => Interlocked.Increment(ref handled));
        await SendAsync();

        _proxies[0].StallCallers();
        await SendAsync();

        Assert.Equal(2, handled);
        await _log.FirstAsync(Replaced);
    }

    [Fact]
    public async Task Connection_whose_reader_is_blocked_is_kept()
    {
        await StartAsync(Way.Tcp, isClient: true);
        using var release = new ManualResetEventSlim();
        var token = Token;
        using var handler = _cluster[0].Messages.HandleInline(Type, (_, _) => release.Wait(token));
        var before = _proxies[0].Accepted;

        var sending = SendAsync();
        await Awaiting.UntilAsync(() => _proxies[0].Accepted >= before + 4); // enough trials to find a stall, or fewer and a replacement
        var replacements = _log.Count(Replaced);
        release.Set();
        await sending;

        Assert.Equal(0, replacements);
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _log.Dispose();
        foreach (var proxy in _proxies)
        {
            await proxy.DisposeAsync();
        }
    }

    private async Task StartAsync(Way way, bool isClient)
    {
        await _cluster.AddAsync(options => Configure(options, _proxies[0]), _log);
        await _cluster.AddAsync(options => Configure(options, isClient ? null : _proxies[1]), _log);
        await Awaiting.UntilAsync(() => LocalCluster.Sees(_cluster[1], _cluster[0]).State == MemberState.Alive);

        void Configure(GossipOptions options, ForgetfulProxy? proxy)
        {
            way.Apply(options);
            options.Profile = GossipProfile.Lan;
            options.Client = proxy is null;
            options.BindAddress = proxy is null ? null : $"127.0.0.1:{proxy.TargetPort}";
            options.AdvertiseAddress = proxy?.Address;
        }
    }

    private async Task SendAsync()
    {
        var options = new SendOptions { Timeout = TimeSpan.FromSeconds(30) };
        var result = await _cluster[1].Messages.SendAsync(Target.Node(_cluster[0].Id), Type, MessagePayload.Empty, options, Token);
        Assert.True(result.Succeeded, string.Join(", ", result.Targets));
    }
}
