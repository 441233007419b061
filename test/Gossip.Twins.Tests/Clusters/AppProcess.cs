using System.Collections.Concurrent;
using System.Text.Json;
using Gossip.Tests;

namespace Gossip.Twins.Tests;

/// <summary>A line of the log in which this library asks Orleans to declare a silo dead.</summary>
internal sealed record DeathRequest(TimeSpan Time, string Line);

/// <summary>The process of a silo, or that of the clients.</summary>
internal sealed class AppProcess
{
    private volatile Status? _status;

    private AppProcess(Role role, Machine machine)
    {
        Role = role;
        Machine = machine;
    }

    public Role Role { get; }

    public Machine Machine { get; }

    public TestProcess Process { get; private set; } = null!;

    /// <summary>Gets the latest status, or null while the process starts.</summary>
    public Status? Status => _status;

    public SiloView? View => _status?.Silo;

    public ConcurrentQueue<DeathRequest> DeathRequests { get; } = new();

    /// <summary>Gets the time from which a fault explains the end of this process, or null while it is healthy.</summary>
    public TimeSpan? RetiredAt { get; private set; }

    public static string[] CommandOf(Role role) => ["dotnet", BuiltProgram.OfSilos, Protocol.Application, role.ToString()];

    public static async Task<AppProcess> StartAsync(Role role, Machine machine, IEnumerable<string> settings)
    {
        var app = new AppProcess(role, machine);
        app.Process = await machine.StartAsync(role.ToString(), [.. CommandOf(role), .. settings], app.Read);
        return app;
    }

    public IEnumerable<Burst> BurstsOf(int round) => _status?.Bursts.Where(burst => burst.Round == round) ?? [];

    public bool WasHealthyAt(TimeSpan time) => RetiredAt is null || time < RetiredAt;

    public void Retire() => RetiredAt ??= Protocol.Now;

    /// <summary>Sends KILL or TERM, and waits for the end. A process that has already ended by itself still counts as lost.</summary>
    public async Task EndAsync(string signal)
    {
        if (!Process.HasExited)
        {
            Retire();
            Process.Signal(signal);
        }

        await Recovery.WaitAsync(() => Process.HasExited ? null : $"{this} does not stop");
    }

    public async Task SendAsync(Command command, int number)
    {
        try
        {
            await Process.WriteLineAsync($"{command} {number}");
        }
        catch (IOException)
        {
            // The process has ended, which the round's result shows.
        }
    }

    public override string ToString() => $"{Role} {Machine.Address}";

    private void Read(string line)
    {
        if (line.StartsWith(Protocol.StatusPrefix, StringComparison.Ordinal))
        {
            ReadStatus(line[Protocol.StatusPrefix.Length..]);
        }
        else if (line.Contains("Asking Orleans", StringComparison.Ordinal))
        {
            DeathRequests.Enqueue(new DeathRequest(Protocol.Now, line));
        }
    }

    private void ReadStatus(string json)
    {
        try
        {
            _status = JsonSerializer.Deserialize(json, StatusJson.Default.Status);
        }
        catch (JsonException)
        {
            // A kill can cut the last line short.
        }
    }
}
