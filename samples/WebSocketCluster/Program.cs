// Three nodes that need no separate port for gossip. Two run inside web applications: one is reached directly, and one behind a reverse
// proxy. The third runs in a plain host and accepts only plain HTTP requests, for networks that block WebSockets.
//
//   dotnet run --project samples/WebSocketCluster

using System.Security.Cryptography;
using Gossip;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Samples;
using WebSocketCluster;

const int Upload = MessageTypeNumber.FirstUser; // a stream has no message type, so a number selects its handler
const int UploadBytes = 1024 * 1024;
var token = Convert.ToHexString(RandomNumberGenerator.GetBytes(32)); // the same on every node; in production, read it from a secret store
var checklist = new Checklist();
var ports = FreePorts.Find(5);
var frontUrl = $"ws://127.0.0.1:{ports[0]}/gossip";
var backUrl = $"ws://127.0.0.1:{ports[2]}/back/gossip"; // the proxy's address, which is what other nodes use

await using var front = await StartAsync(ports[0], frontUrl, null, token);
await using var proxy = await ReverseProxy.StartAsync(ports[2], "/back", ports[1]);
await using var back = await StartAsync(ports[1], backUrl, frontUrl, token);
using var plain = await StartPlainAsync($"http://127.0.0.1:{ports[4]}/gossip", frontUrl, token);
var (frontNode, backNode, plainNode) = (NodeOf(front), NodeOf(back), NodeOf(plain));

var views = await Task.WhenAll(new[] { frontNode, backNode, plainNode }.Select(static node => node.WaitForMembersAsync(3)));
checklist.Check("discovery", views.All(static view => view.Present.Count() == 3), string.Join(", ", frontNode.View.Present.Select(static member => member.WebAddress)));

var sent = await frontNode.Messages.SendAsync(Target.Node(backNode.Id), new Greeting("hello"));
checklist.Check("a message", sent.Succeeded, "through the proxy, and acknowledged");

var reply = await backNode.Messages.RequestAsync(Target.Node(frontNode.Id), new Question("who are you?"));
checklist.Check("a request", reply == "the front", reply);

var asked = await frontNode.Messages.RequestAsync(Target.Node(plainNode.Id), new Question("who are you?"));
checklist.Check("by HTTP", asked == "the plain one", $"{asked}, at {plainNode.View.Local.WebAddress}");

long received;
await using (var stream = await frontNode.Streams.OpenAsync(backNode.Id, Upload))
{
    await stream.Output.WriteAsync(new byte[UploadBytes]);
    await stream.Output.CompleteAsync();
    using var answer = new MemoryStream();
    await stream.Input.CopyToAsync(answer);
    received = BitConverter.ToInt64(answer.ToArray());
}

checklist.Check("a stream", received == UploadBytes, $"{received} bytes");

// A node with the wrong token is refused, with an error that names the reason. It never appears in the member list.
await using (var stranger = await StartAsync(ports[3], $"ws://127.0.0.1:{ports[3]}/gossip", null, new string('x', 32)))
{
    var refused = (await NodeOf(stranger).JoinAsync([frontUrl]))[0];
    checklist.Check("refused", refused.Failure == JoinFailure.TokenRefused && frontNode.View.Members.Length == 3, refused.Error?.Message ?? "");
}

await back.StopAsync();
var left = await Checklist.WhenAsync(() => frontNode.View.Find(backNode.Id)?.State == MemberState.Left);
checklist.Check("left", left, "the web application stopped, and its node left the cluster");
await plain.StopAsync();
return checklist.Conclude();

static GossipNode NodeOf(IHost application) => application.Services.GetRequiredService<GossipNode>();

static async Task<WebApplication> StartAsync(int port, string url, string? seed, string token)
{
    var builder = WebApplication.CreateSlimBuilder();
    builder.Logging.SetMinimumLevel(LogLevel.Error);
    builder.WebHost.UseUrls($"http://127.0.0.1:{port}");
    builder.AddGossip(options => Configure(options, url, seed, token));
    var application = builder.Build();
    application.MapGossip("/gossip");
    Answer(NodeOf(application), "the front");
    await application.StartAsync();
    return application;
}

static async Task<IHost> StartPlainAsync(string url, string seed, string token)
{
    var builder = Host.CreateEmptyApplicationBuilder(null);
    builder.AddGossip(options => Configure(options, url, seed, token));
    builder.AddGossipWebListener(); // listens at Web.Address
    var host = builder.Build();
    Answer(NodeOf(host), "the plain one");
    await host.StartAsync();
    return host;
}

static void Configure(GossipOptions options, string url, string? seed, string token)
{
    options.ClusterName = "web";
    options.Profile = GossipProfile.Local;
    options.WebOnly = true;
    options.Web.Address = url;
    options.Web.Token = token;
    if (seed is not null)
    {
        options.Seeds.Add(seed);
    }
}

static void Answer(GossipNode node, string name)
{
    node.Messages.Handle<Greeting>(static (_, _, _) => default);
    node.Messages.HandleRequest<Question, string>((_, _, _) => ValueTask.FromResult(name));
    node.Streams.Handle(Upload, static async (stream, token) =>
    {
        using var bytes = new MemoryStream();
        await stream.Input.CopyToAsync(bytes, token);
        await stream.Output.WriteAsync(BitConverter.GetBytes(bytes.Length), token);
        await stream.Output.CompleteAsync();
    });
}

internal sealed record Greeting(string Text);

internal sealed record Question(string Text) : IGossipRequest<string>;
