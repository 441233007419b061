using System.Buffers;
using System.Diagnostics.Metrics;
using System.IO.Pipelines;
using Gossip.SignalR;
using Gossip.Testing;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Gossip.WebFarm.Tests.SignalR;

public sealed class ChatHub : Hub;

public sealed class OtherHub : Hub;

/// <summary>Gives the nodes of a <see cref="GossipTestCluster"/> a backplane, and plays its clients through pipes.</summary>
internal sealed class HubScript(GossipTestCluster cluster) : IAsyncDisposable
{
    private static readonly IHubProtocolResolver Protocols =
        new ServiceCollection().AddLogging().AddSignalR().Services.BuildServiceProvider().GetRequiredService<IHubProtocolResolver>();

    private readonly Dictionary<string, (Backplane Backplane, Meter Meter)> _nodes = [];

    public GossipTestCluster Cluster => cluster;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public HubLifetimeManager<ChatHub> this[string node] => Manager<ChatHub>(node);

    public static async Task<HubScript> StartAsync(string names)
    {
        var script = new HubScript(await MemoryNodes.StartAsync([.. names.Select(static name => $"{name}")]));
        script.Cluster.Nodes.Keys.ToList().ForEach(script.Attach);

        // In a host the backplanes exist before the nodes start. Here they must first find each other.
        foreach (var node in script._nodes.Keys)
        {
            var probe = await script.ConnectAsync(node);
            await script.Cluster.UntilAsync(() => script._nodes.Keys.All(other => script.Presence(other).List().Count == 1), cancellationToken: Token);
            await script.RunAsync(script[node].OnDisconnectedAsync(probe.Context));
        }

        return script;
    }

    public HubLifetimeManager<THub> Manager<THub>(string node)
        where THub : Hub => new GossipHubLifetimeManager<THub>(_nodes[node].Backplane, Protocols);

    public IHubPresence<ChatHub> Presence(string node) => new HubPresence<ChatHub>(_nodes[node].Backplane);

    public void Attach(string name)
    {
        var meter = new Meter(name);
        _nodes[name] = (new Backplane(cluster[name], cluster[name].Messages, meter, NullLogger.Instance, cluster.Time), meter);
    }

    public Task RunAsync(Task task) => cluster.RunAsync(task, Token);

    public async Task<PipeClient> ConnectAsync(string node, string? user = null, params string[] groups)
    {
        var client = new PipeClient(user);
        await RunAsync(this[node].OnConnectedAsync(client.Context));
        await RunAsync(Task.WhenAll(groups.Select(group => this[node].AddToGroupAsync(client.Id, group, Token))));
        return client;
    }

    /// <summary>Gets the methods that were called on each client. A last message from the same node shows that no other is under way.</summary>
    public async Task<string> ReceivedAsync(string sender, params PipeClient[] clients)
    {
        await RunAsync(this[sender].SendConnectionsAsync([.. clients.Select(static client => client.Id)], "end", [], Token));
        List<string> received = [];
        foreach (var client in clients)
        {
            List<string> methods = [];
            while (await cluster.RunAsync(client.ReadAsync(), Token) is { Target: not "end" } message)
            {
                methods.Add(message.Target);
            }

            received.Add(string.Join(' ', methods));
        }

        return string.Join('|', received);
    }

    public long Sent(string node)
    {
        var sent = 0L;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter == _nodes[node].Meter && instrument.Name == "gossip.signalr.sent")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, value, _, _) => sent = value);
        listener.Start();
        listener.RecordObservableInstruments();
        return sent;
    }

    public async ValueTask DisposeAsync()
    {
        await cluster.DisposeAsync();
        foreach (var (backplane, meter) in _nodes.Values)
        {
            backplane.Dispose();
            meter.Dispose();
        }
    }
}

/// <summary>A connection whose messages the test reads.</summary>
internal sealed class PipeClient : IInvocationBinder, IDuplexPipe
{
    private static readonly JsonHubProtocol Json = new();

    private readonly Pipe _pipe = new();
    private Type? _returnType;

    public PipeClient(string? user) => Context = new(
        new DefaultConnectionContext(Id) { Transport = this }, new() { KeepAliveInterval = TimeSpan.FromDays(1) }, NullLoggerFactory.Instance)
    {
        Protocol = Json,
        UserIdentifier = user,
    };

    public string Id { get; } = $"{Guid.NewGuid():N}";

    public HubConnectionContext Context { get; }

    public PipeReader Input { get; } = new Pipe().Reader;

    public PipeWriter Output => _pipe.Writer;

    public async Task<InvocationMessage> ReadAsync()
    {
        while (true)
        {
            var bytes = (await _pipe.Reader.ReadAsync(TestContext.Current.CancellationToken)).Buffer;
            var isWhole = Json.TryParseMessage(ref bytes, this, out var message);
            _pipe.Reader.AdvanceTo(bytes.Start, isWhole ? bytes.Start : bytes.End);
            if (isWhole)
            {
                return Assert.IsType<InvocationMessage>(message);
            }
        }
    }

    /// <summary>Answers a call as the hub's dispatcher does: it reads the JSON with the type that the manager names.</summary>
    public Task AnswerAsync(HubLifetimeManager<ChatHub> manager, CompletionMessage completion)
    {
        Assert.True(manager.TryGetReturnType(completion.InvocationId!, out _returnType));
        var bytes = new ReadOnlySequence<byte>(Json.GetMessageBytes(completion));
        Assert.True(Json.TryParseMessage(ref bytes, this, out var message));
        return manager.SetConnectionResultAsync(Id, (CompletionMessage)message);
    }

    public Type GetReturnType(string invocationId) => _returnType!;

    public IReadOnlyList<Type> GetParameterTypes(string methodName) => methodName == "text" ? [typeof(string)] : [];

    public Type GetStreamItemType(string streamId) => typeof(object);
}
