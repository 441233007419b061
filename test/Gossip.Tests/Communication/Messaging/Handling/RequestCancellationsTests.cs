using Gossip.Messaging;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Messaging.Handling;

public sealed class RequestCancellationsTests
{
    private static readonly RequestKey Key = new(new NodeInstance(new NodeId(UInt128.One), 1), Sequence: 1);

    private readonly TestClock _clock = new();
    private readonly RequestCancellations _requests;

    public RequestCancellationsTests() => _requests = new RequestCancellations(_clock);

    [Fact]
    public void Requests_are_cancelled_at_their_own_timeouts_unless_closed()
    {
        CancellationTokenSource[] sources = [Open(Key with { Sequence = 3 }, seconds: 3), Open(Key with { Sequence = 2 }, seconds: 2), Open(Key, seconds: 1)];
        _requests.Close(Key, sources[2]);

        _clock.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal([false, true, false], sources.Select(static source => source.IsCancellationRequested));
        _clock.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal([true, true, false], sources.Select(static source => source.IsCancellationRequested));
    }

    [Fact]
    public void Reused_number_cancels_only_the_earlier_request_of_the_lane()
    {
        CancellationTokenSource[] sources = [Open(Key with { Sequence = 2 }), Open(Key), Open(Key)];
        Assert.Equal([false, true, false], sources.Select(static source => source.IsCancellationRequested));

        _requests.Close(Key, sources[1]);
        _requests.Cancel(Key);
        Assert.Equal([false, true, true], sources.Select(static source => source.IsCancellationRequested));
    }

    private CancellationTokenSource Open(RequestKey key, int seconds = 5) => _requests.Open(key, _clock.GetInstant(), TimeSpan.FromSeconds(seconds));
}
