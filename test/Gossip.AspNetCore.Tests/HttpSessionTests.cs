using System.IO.Pipelines;
using System.Net;
using Gossip.Primitives;
using Gossip.Tests.Messaging;
using Gossip.Tests.Transport;
using Gossip.Transport;
using Xunit;

namespace Gossip.AspNetCore.Tests;

/// <summary>Tests requests to the HTTP sessions of a server, and their timeouts.</summary>
[Real]
public sealed class HttpSessionTests
{
    private const int Room = 3;

    private readonly TestClock _clock = new();
    private readonly HttpSessions _sessions;
    private readonly List<IByteLink> _links = [];
    private readonly List<TaskCompletionSource> _ends = [];

    public HttpSessionTests() => _sessions = new HttpSessions(() => Room > _sessions!.Count, AcceptAsync, _clock);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Sessions_above_the_limit_are_refused_until_one_ends()
    {
        for (var i = 0; i < Room; i++)
        {
            await OpenAsync();
        }

        var refused = await AskAsync(new HttpSegment(HttpSegmentKind.Open, 0));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, refused.Status);
        Assert.Contains("has reached its connection limit", refused.Reason, StringComparison.Ordinal);
        _ends[0].SetResult(); // the node closed that connection
        await Awaiting.UntilAsync(() => _sessions.Count < Room);
        await OpenAsync();
    }

    [Fact]
    public async Task Invented_session_or_offset_is_refused_and_changes_nothing()
    {
        var session = await OpenAsync();
        Assert.Equal(HttpStatusCode.Gone, (await AskAsync(new HttpSegment(HttpSegmentKind.Push, session + 1, 0, false, new byte[5]))).Status);
        Assert.Equal(HttpStatusCode.Gone, (await AskAsync(new HttpSegment(HttpSegmentKind.Close, session + 1))).Status);
        Assert.Equal(HttpStatusCode.Conflict, (await AskAsync(new HttpSegment(HttpSegmentKind.Push, session, 7, false, new byte[5]))).Status);
        Assert.Equal(HttpStatusCode.Conflict, (await AskAsync(new HttpSegment(HttpSegmentKind.Poll, session, 1))).Status);
        Assert.Equal(HttpStatusCode.Conflict, (await AskAsync(new HttpSegment(HttpSegmentKind.Close, session, 1))).Status);

        Assert.Equal(HttpStatusCode.OK, (await AskAsync(new HttpSegment(HttpSegmentKind.Push, session, 0, false, new byte[5]))).Status);
        Assert.Equal(5, await _links[0].ReceiveAsync(new byte[16], Cancel));
    }

    [Fact]
    public async Task Unfinished_request_times_out()
    {
        var session = await OpenAsync();
        var body = new Pipe();
        var whole = new HttpSegment(HttpSegmentKind.Push, session, 0, false, new byte[5]).ToArray();
        await body.Writer.WriteAsync(whole.AsMemory(0, whole.Length - 1), Cancel);
        var answer = _sessions.AnswerAsync(body.Reader, NodeEndpoint.NotListening, Cancel);
        Assert.False(answer.IsCompleted);
        _clock.Advance(HttpTiming.HoldTimeout);
        Assert.Equal(HttpStatusCode.RequestTimeout, (await answer.InTime()).Status);
    }

    [Fact]
    public async Task Truncated_request_is_refused()
    {
        var whole = new HttpSegment(HttpSegmentKind.Push, await OpenAsync(), 0, false, new byte[5]).ToArray();
        Assert.Equal(HttpStatusCode.BadRequest, (await AskAsync(whole[..^1])).Status);
        Assert.Equal(HttpStatusCode.BadRequest, (await AskAsync(whole[..^6])).Status);
        Assert.Equal(HttpStatusCode.BadRequest, (await AskAsync([])).Status);
    }

    [Fact]
    public async Task Session_ends_without_requests_and_stays_with_them()
    {
        var (silent, busy) = (await OpenAsync(), await OpenAsync());
        var poll = AskAsync(new HttpSegment(HttpSegmentKind.Poll, busy));
        _clock.Advance(HttpTiming.HoldTimeout);
        Assert.Equal(HttpStatusCode.OK, (await poll.InTime()).Status);
        _clock.Advance(HttpTiming.SessionTimeout - HttpTiming.HoldTimeout);

        var error = await Assert.ThrowsAsync<IOException>(async () => await _links[0].ReceiveAsync(new byte[1], Cancel));
        Assert.IsType<TimeoutException>(error.InnerException);
        Assert.Equal(HttpStatusCode.Gone, (await AskAsync(new HttpSegment(HttpSegmentKind.KeepAlive, silent))).Status);
        Assert.Equal(HttpStatusCode.OK, (await AskAsync(new HttpSegment(HttpSegmentKind.KeepAlive, busy))).Status);
    }

    [Fact]
    public async Task Session_buffers_the_bytes_of_one_request_for_the_reader()
    {
        var session = await OpenAsync();
        Assert.Equal(4, Offset(await AskAsync(new HttpSegment(HttpSegmentKind.Push, session, 0, false, new byte[4]))));
        var second = AskAsync(new HttpSegment(HttpSegmentKind.Push, session, 4, false, new byte[4]));
        Assert.False(second.IsCompleted);
        _clock.Advance(HttpTiming.HoldTimeout);
        Assert.Equal(4, Offset(await second.InTime())); // not taken: the client brings them again

        var third = AskAsync(new HttpSegment(HttpSegmentKind.Push, session, 4, false, new byte[4]));
        Assert.Equal(4, await _links[0].ReceiveAsync(new byte[16], Cancel));
        Assert.Equal(8, Offset(await third.InTime()));
    }

    [Fact]
    public async Task Last_of_two_polls_gets_the_bytes()
    {
        var session = await OpenAsync();
        var given = AskAsync(new HttpSegment(HttpSegmentKind.Poll, session));
        var last = AskAsync(new HttpSegment(HttpSegmentKind.Poll, session));
        Assert.Empty(Payload(await given.InTime()));
        var sending = _links[0].SendAsync(new byte[] { 1, 2, 3 }, Cancel);
        Assert.Equal([1, 2, 3], Payload(await last.InTime()));
        Assert.False(sending.IsCompleted);
        _ = AskAsync(new HttpSegment(HttpSegmentKind.Poll, session, 3)); // all have arrived
        await sending.AsTask().InTime();
    }

    private static long Offset(HttpAnswer answer) => HttpSegment.TryRead(answer.Body, out var segment) ? segment.Offset : -1;

    private static byte[] Payload(HttpAnswer answer)
    {
        Assert.True(HttpSegment.TryRead(answer.Body, out var segment));
        return segment.Payload.ToArray();
    }

    private Task AcceptAsync(IByteLink link)
    {
        _links.Add(link);
        _ends.Add(new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        return _ends[^1].Task;
    }

    private async Task<UInt128> OpenAsync()
    {
        var answer = await AskAsync(new HttpSegment(HttpSegmentKind.Open, 0));
        Assert.True(HttpSegment.TryRead(answer.Body, out var opened), answer.Reason);
        return opened.Session;
    }

    private Task<HttpAnswer> AskAsync(in HttpSegment request) => AskAsync(request.ToArray());

    private Task<HttpAnswer> AskAsync(byte[] body) => _sessions.AnswerAsync(PipeReader.Create(new MemoryStream(body)), NodeEndpoint.NotListening, Cancel);
}
