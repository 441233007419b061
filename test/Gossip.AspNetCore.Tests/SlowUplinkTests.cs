using Gossip.Tests.Security;
using Gossip.Tests.Transport;
using Samples;
using Xunit;

namespace Gossip.AspNetCore.Tests;

/// <summary>A client uploads so slowly that one HTTP request takes seconds. Its connection works, and a replacement would send the bytes again.</summary>
[Real]
public sealed class SlowUplinkTests
{
    private const int BytesPerSecond = 20_000;
    private const int UploadBytes = 120_000;

    [Theory]
    [InlineData("http")]
    [InlineData("ws")]
    public async Task Slow_upload_keeps_its_connection(string scheme)
    {
        var port = FreePorts.Find(1)[0];
        var name = $"uplink-{Guid.NewGuid():N}";
        await using var proxy = new ForgetfulProxy(port) { CallerBytesPerSecond = BytesPerSecond };
        var url = $"{scheme}://{proxy.Address}/gossip";
        await using var member = await WebNode.StartAsync(name, seed: null, reachedAt: url, port: port);
        using var log = new LogLines();
        var options = new GossipOptions { ClusterName = name, Client = true, Seeds = { url }, Web = { Token = WebNode.Token } };
        await using var client = await GossipNode.StartAsync(options, log, cancellationToken: WebNode.Cancel);
        await Awaiting.UntilAsync(() => client.View.Find(member.Node.Id) is not null);
        var bytes = new byte[UploadBytes];
        new Random(1).NextBytes(bytes);

        var patient = new SendOptions { Timeout = TimeSpan.FromSeconds(40) };
        var sending =
            client.Messages.SendAsync(Target.Node(member.Node.Id), WebNode.Greeting, MessagePayload.FromBytes(bytes), patient, WebNode.Cancel).AsTask();
        await Awaiting.UntilAsync(() => sending.IsCompleted || client.View.Find(member.Node.Id) is null);
        Assert.NotNull(client.View.Find(member.Node.Id)); // a call right after the upload needs the member
        var result = await sending;

        Assert.Equal(0, log.Count("was replaced"));
        Assert.True(result.Succeeded, string.Join(", ", result.Targets));
    }
}
