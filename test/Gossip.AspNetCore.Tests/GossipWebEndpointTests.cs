using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Gossip.Transport;
using Samples;
using Xunit;

namespace Gossip.AspNetCore.Tests;

/// <summary>Tests the HTTP endpoint with nodes that only send requests, and with invalid clients.</summary>
[Real]
public sealed class GossipWebEndpointTests
{
    private static readonly HttpSegment Opening = new(HttpSegmentKind.Open, 0);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    [Smoke]
    public async Task Node_falls_back_to_http_requests_without_WebSocket()
    {
        var cluster = LocalCluster.NewName();
        var port = FreePorts.Find(1)[0];
        await using var proxy = await PrefixProxy.StartAsync("/behind", port, knowsWebSockets: false);
        await using var hidden = await WebNode.StartAsync(cluster, null, reachedAt: $"{proxy.Url}/behind/gossip", port: port);
        await using var open = await WebNode.StartAsync(cluster, hidden.Url);
        await LocalCluster.FormedAsync(hidden.Node, open.Node);
        await WebNode.TalkAsync(open.Node, hidden.Node);
        Assert.StartsWith("ws://", hidden.Url, StringComparison.Ordinal);
    }

    [Fact]
    [Smoke]
    public async Task Stopped_application_makes_its_node_leave()
    {
        var cluster = LocalCluster.NewName();
        await using var first = await StartAsync(null);
        await using var second = await StartAsync(first.Url);
        await LocalCluster.FormedAsync(first.Node, second.Node);
        await second.StopAsync();
        await Awaiting.UntilAsync(() => first.Node.View.Find(second.Node.Id)!.State == MemberState.Left);

        Task<WebNode> StartAsync(string? seed)
        {
            var port = FreePorts.Find(1)[0];
            return WebNode.StartAsync(cluster, seed, reachedAt: string.Create(CultureInfo.InvariantCulture, $"http://127.0.0.1:{port}/gossip"), port: port);
        }
    }

    [Theory]
    [InlineData(null, "requires a bearer token")]
    [InlineData("another-token-0123456789", "does not match this node's")]
    [Smoke]
    public async Task Request_without_the_right_token_is_refused(string? token, string reason)
    {
        await using var node = await WebNode.StartAsync(LocalCluster.NewName(), null);
        var refused = await PostAsync(node, new ByteArrayContent(Opening.ToArray()), token);
        Assert.Equal(HttpStatusCode.Unauthorized, refused.Status);
        Assert.Contains(reason, refused.Text, StringComparison.Ordinal);
        Assert.Equal(0, node.Node.Runtime.Sockets.Counters.ConnectionsAccepted.Value);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Oversized_request_body_is_refused(bool isChunked)
    {
        await using var node = await WebNode.StartAsync(LocalCluster.NewName(), null);
        var body = new ByteArrayContent(new byte[HttpSegment.HeaderSize + HttpSegment.MaxPayload + 1]);
        var refused = await PostAsync(node, body, WebNode.Token, isChunked);

        // Only the headers are read of a request without a length.
        Assert.Equal(isChunked ? HttpStatusCode.BadRequest : HttpStatusCode.RequestEntityTooLarge, refused.Status);
        Assert.Equal(0, node.Node.Runtime.Sockets.Counters.ConnectionsAccepted.Value);
    }

    [Fact]
    public async Task Silent_http_session_is_closed()
    {
        await using var node = await WebNode.StartAsync(LocalCluster.NewName(), null);
        Assert.Equal(HttpStatusCode.OK, (await PostAsync(node, new ByteArrayContent(Opening.ToArray()), WebNode.Token)).Status);
        await Awaiting.UntilAsync(() => node.Node.Runtime.Sockets.Counters is { ConnectionsAccepted.Value: 1, ConnectionsOpen: 0 });
        Assert.Single(node.Node.View.Members);
    }

    private static async Task<(HttpStatusCode Status, string Text)> PostAsync(WebNode node, HttpContent body, string? token, bool isChunked = false)
    {
        using var client = new HttpClient();
        using var request = new HttpRequestMessage(HttpMethod.Post, new UriBuilder(node.Url) { Scheme = "http" }.Uri) { Content = body };
        request.Headers.Authorization = token is null ? null : new AuthenticationHeaderValue("Bearer", token);
        request.Headers.TransferEncodingChunked = isChunked;
        using var response = await client.SendAsync(request, Cancel);
        return (response.StatusCode, await response.Content.ReadAsStringAsync(Cancel));
    }
}
