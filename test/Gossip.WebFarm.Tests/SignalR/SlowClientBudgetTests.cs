using Gossip.SignalR;
using Gossip.Tests.Messaging;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.WebFarm.Tests.SignalR;

[Virtual]
public sealed class SlowClientBudgetTests
{
    private const int Half = SlowClientBudget.MaxBytes / 2;

    private readonly TestClock _clock = new();
    private readonly TaskCompletionSource _written = new();

    [Fact]
    public async Task Full_overflow_disconnects_only_the_client_that_is_furthest_behind()
    {
        var overflow = new SlowClientBudget(_clock);
        var old = BeginWrite();
        var recent = BeginWrite();
        await overflow.AddAsync(Half, [old]).InTime();
        _clock.Advance(LocalClient.WriteTimeout);

        await overflow.AddAsync(Half, [recent]).InTime();

        await Awaiting.UntilAsync(() => IsDisconnected(old));
        Assert.False(IsDisconnected(recent));
    }

    [Fact]
    public async Task Flood_waits_for_room_and_disconnects_no_client()
    {
        var overflow = new SlowClientBudget(_clock);
        List<SlowClientWrite> writes = [BeginWrite(), BeginWrite()];
        await overflow.AddAsync(Half, writes).InTime();

        var adding = overflow.AddAsync(Half, writes);
        Assert.False(adding.IsCompleted);
        _written.SetResult();

        await adding.InTime();
        Assert.DoesNotContain(writes, IsDisconnected);
    }

    private static bool IsDisconnected(SlowClientWrite write) => write.Client.Context.ConnectionAborted.IsCancellationRequested;

    private SlowClientWrite BeginWrite() => new(new LocalClient(new PipeClient(user: null).Context, _clock), _written.Task);
}
