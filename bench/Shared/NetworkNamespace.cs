namespace Benchmarks;

/// <summary>A separate network within the machine, which is removed on disposal. Needs Linux, root and iproute2.</summary>
internal sealed class NetworkNamespace : IAsyncDisposable
{
    public const string Program = "ip";

    private static int _lastNumber;

    private NetworkNamespace(string name) => Name = name;

    public string Name { get; }

    /// <summary>Creates a network, or returns null where the machine does not allow it.</summary>
    public static async Task<NetworkNamespace?> TryCreateAsync(string purpose)
    {
        // The name contains the process id, so that two runs do not conflict, and a number, because one run can have several networks.
        var made = new NetworkNamespace($"gossip-bench-{Environment.ProcessId}-{Interlocked.Increment(ref _lastNumber)}-{purpose}");
        if (!OperatingSystem.IsLinux() || !await IpAsync("netns", "add", made.Name))
        {
            return null;
        }

        if (await made.InsideAsync("link", "set", "lo", "up"))
        {
            return made;
        }

        await made.DisposeAsync();
        return null;
    }

    /// <summary>Runs <c>ip</c> within the namespace.</summary>
    public Task<bool> InsideAsync(params string[] arguments) => IpAsync(["-n", Name, .. arguments]);

    public async ValueTask DisposeAsync() => await IpAsync("netns", "del", Name);

    private static async Task<bool> IpAsync(params string[] arguments) => (await ShellCommand.RunAsync(Program, arguments)).Succeeded;
}
