using System.Net.Sockets;
using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Containers;
using Gossip.Containers.Tests.Engine;
using Node;
using Xunit;

namespace Gossip.Containers.Tests.Clusters;

/// <summary>One node in a container. Requests go through a Unix socket in a shared folder, so that they work without the container's network.</summary>
internal sealed class NodeContainer : IDisposable
{
    private const string ControlFolder = "/control";
    private const string SocketName = "node.sock";
    private const string HistoryName = "history";
    private const int LinesOfFailure = 60;
    private static readonly TimeSpan AnswerPatience = TimeSpan.FromSeconds(10);

    private readonly ContainerEngine _engine;
    private readonly ContainerBuilder _builder;
    private readonly string _folder;
    private readonly HttpClient _http;
    private IContainer? _container;

    /// <param name="engine">Runs it.</param>
    /// <param name="builder">The configuration of the container.</param>
    /// <param name="folder">The folder that it shares.</param>
    public NodeContainer(ContainerEngine engine, ContainerBuilder builder, string folder)
    {
        (_engine, _builder, _folder) = (engine, builder.WithEnvironment(Environment).WithBindMount(folder, ControlFolder), folder);
        Directory.CreateDirectory(folder);
        _http = new HttpClient(
            new SocketsHttpHandler { ConnectCallback = async (_, token) => await ConnectAsync(token), PooledConnectionLifetime = TimeSpan.Zero })
        {
            BaseAddress = new Uri("http://node"),
        };
    }

    /// <summary>Its present container.</summary>
    public IContainer Container => _container ?? throw new InvalidOperationException($"{Name} has no container.");

    /// <summary>Its name in the cluster.</summary>
    public required string Name { get; init; }

    /// <summary>Whether its process runs and is not stopped for a while.</summary>
    public bool IsRunning { get; private set; }

    private string Socket => Path.Combine(_folder, SocketName);

    /// <summary>The environment variables for the control socket and the history.</summary>
    private static Dictionary<string, string> Environment { get; } = new(StringComparer.Ordinal)
    {
        ["ASPNETCORE_URLS"] = $"http://unix:{ControlFolder}/{SocketName}",
        ["History"] = $"{ControlFolder}/{HistoryName}",
    };

    /// <summary>Starts it in a new container.</summary>
    public Task RunAsync(CancellationToken cancellationToken)
    {
        _container = _builder.Build();
        return BeginAsync(_container.StartAsync(cancellationToken));
    }

    /// <summary>Starts it again where it was: with its address, as a rule, and with its files.</summary>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        File.Delete(Socket); // a process that was killed leaves it
        return BeginAsync(Container.StartAsync(cancellationToken));
    }

    public Task StopAsync(CancellationToken cancellationToken) => EndAsync(Container.StopAsync(cancellationToken));

    public Task KillAsync(CancellationToken cancellationToken) => EndAsync(_engine.SignalAsync(Container, "KILL", cancellationToken));

    /// <summary>Stops its process with a signal. The engine's own pause fails with "unable to freeze" when the machine is busy.</summary>
    public Task PauseAsync(CancellationToken cancellationToken) => EndAsync(_engine.SignalAsync(Container, "STOP", cancellationToken));

    public Task UnpauseAsync(CancellationToken cancellationToken) => BeginAsync(_engine.SignalAsync(Container, "CONT", cancellationToken));

    public Task LimitProcessorAsync(double share, CancellationToken cancellationToken) => _engine.LimitProcessorAsync(Container, share, cancellationToken);

    /// <summary>Removes the container with its files, except the folder that it shares with this machine.</summary>
    public async Task RemoveAsync(CancellationToken cancellationToken)
    {
        await EndAsync(_engine.RemoveAsync(Container, cancellationToken));
        File.Delete(Socket);
    }

    /// <summary>Gets the node's report about itself and the other members. Null when it does not answer.</summary>
    public Task<NodeReport?> TryReportAsync(CancellationToken cancellationToken) =>
        TryAskAsync(token => _http.GetFromJsonAsync<NodeReport>("/status", token), cancellationToken);

    public async Task<SendReport[]> SendAsync(string tag, string text, CancellationToken cancellationToken)
    {
        using var answer = await _http.PostAsync(new Uri($"/send?tag={tag}&text={text}", UriKind.Relative), null, cancellationToken);
        await DemandSuccessAsync(answer, cancellationToken);
        return (await answer.Content.ReadFromJsonAsync<SendReport[]>(cancellationToken))!;
    }

    /// <summary>Starts or stops the use of the table. All calls that it began are then answered.</summary>
    public async Task WorkAsync(bool isOn, CancellationToken cancellationToken)
    {
        using var answer = await _http.PostAsync(new Uri(isOn ? "/writing/start" : "/writing/stop", UriKind.Relative), null, cancellationToken);
        await DemandSuccessAsync(answer, cancellationToken);
    }

    /// <summary>The complete history lines of each process of the node. A kill truncates the last line.</summary>
    public IEnumerable<string[]> ReadHistories() =>
        Directory.EnumerateFiles(_folder, $"{HistoryName}.*").Select(static path => File.ReadAllText(path).Split('\n')[..^1]);

    public async Task<string> ReadLogAsync(CancellationToken cancellationToken)
    {
        var (output, error) = await Container.GetLogsAsync(ct: cancellationToken);
        return output + error;
    }

    public Task<int> FindProcessAsync(CancellationToken cancellationToken) => _engine.FindProcessAsync(Container, cancellationToken);

    public void Dispose() => _http.Dispose();

    private static async Task<T?> TryAskAsync<T>(Func<CancellationToken, Task<T?>> ask, CancellationToken cancellationToken)
        where T : class
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        patience.CancelAfter(AnswerPatience);
        try
        {
            return await ask(patience.Token);
        }
        catch (Exception e) when (e is HttpRequestException or IOException || (e is OperationCanceledException && !cancellationToken.IsCancellationRequested))
        {
            return null; // it starts, or has ended
        }
    }

    /// <summary>An answer has no exception, so a failure shows the end of the log.</summary>
    private async Task DemandSuccessAsync(HttpResponseMessage answer, CancellationToken cancellationToken)
    {
        if (!answer.IsSuccessStatusCode)
        {
            var log = (await ReadLogAsync(cancellationToken)).Split('\n').TakeLast(LinesOfFailure);
            Assert.Fail($"{Name} answered {answer.RequestMessage?.RequestUri} with {answer.StatusCode}. Its log ends with:\n{string.Join('\n', log)}");
        }
    }

    private async Task BeginAsync(Task begin)
    {
        await begin;
        IsRunning = true;
    }

    private async Task EndAsync(Task end)
    {
        IsRunning = false;
        await end;
    }

    private async Task<Stream> ConnectAsync(CancellationToken cancellationToken)
    {
        var socket = new System.Net.Sockets.Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(Socket), cancellationToken);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
