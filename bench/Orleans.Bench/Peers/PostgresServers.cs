using System.Diagnostics;
using Npgsql;
using Samples;

namespace Orleans.Bench.Peers;

/// <summary>Debian's PostgreSQL on loopback with Orleans' schema: one server alone, and one whose commits wait for a standby's flush.</summary>
internal sealed class PostgresServers(string programs) : IAsyncDisposable
{
    /// <summary>Names a checkout of Orleans. Its packages lack the scripts.</summary>
    private const string SourceVariable = "ORLEANS_SOURCE";

    private const string Versions = "/usr/lib/postgresql";

    private static readonly string[] Scripts =
    [
        "Shared/PostgreSQL-Main.sql",
        "Orleans.Persistence.AdoNet/PostgreSQL-Persistence.sql",
        "Orleans.Reminders.AdoNet/PostgreSQL-Reminders.sql",
    ];

    private readonly string _folder = Path.Combine(Path.GetTempPath(), $"gossip-postgres-{Guid.NewGuid():N}");
    private readonly int[] _ports = [.. FreePorts.Find(3)];
    private readonly Stack<string> _running = [];

    public string Alone => ConnectionTo(_ports[0]);

    public string WithStandby => ConnectionTo(_ports[1]);

    /// <summary>Starts the servers. Returns null, and says why, if this machine lacks something.</summary>
    public static async Task<PostgresServers?> TryStartAsync()
    {
        var source = Environment.GetEnvironmentVariable(SourceVariable);
        var version = Directory.Exists(Versions) ? Directory.GetDirectories(Versions).Max(StringComparer.Ordinal) : null;
        if (source is null || version is null)
        {
            Console.WriteLine($"PostgreSQL is left out. Install the package postgresql, and set {SourceVariable} to a checkout of dotnet/orleans.");
            return null;
        }

        var servers = new PostgresServers(Path.Combine(version, "bin"));
        try
        {
            await servers.StartAsync([.. Scripts.Select(script => File.ReadAllText(Path.Combine(source, "src", "AdoNet", script)))]);
            return servers;
        }
        catch
        {
            await servers.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        while (_running.TryPop(out var data))
        {
            await RunAsync("pg_ctl", "stop", "-D", data, "-m", "immediate");
        }

        if (Directory.Exists(_folder))
        {
            Directory.Delete(_folder, recursive: true);
        }
    }

    private static string ConnectionTo(int port) => $"Host=127.0.0.1;Port={port};Username=postgres;Maximum Pool Size=80";

    private static async Task<object?> ExecuteAsync(string connection, string sql)
    {
        await using var source = NpgsqlDataSource.Create(connection);
        await using var command = source.CreateCommand(sql);
        return await command.ExecuteScalarAsync();
    }

    private async Task StartAsync(string[] scripts)
    {
        foreach (var port in _ports[..2])
        {
            await RunAsync("initdb", "--no-sync", "--no-locale", "--auth=trust", "--username=postgres", DataOf(port));
            await ServeAsync(port);
            await ExecuteAsync(ConnectionTo(port), string.Join('\n', scripts));
        }

        await RunAsync("pg_basebackup", "-h", "127.0.0.1", "-p", $"{_ports[1]}", "-U", "postgres", "-D", DataOf(_ports[2]), "-R", "-c", "fast");
        await ServeAsync(_ports[2]);
        await ExecuteAsync(WithStandby, "alter system set synchronous_standby_names = '*'");
        await ExecuteAsync(WithStandby, "select pg_reload_conf()");
        while (await ExecuteAsync(WithStandby, "select sync_state from pg_stat_replication") is not "sync")
        {
            await Task.Delay(100);
        }
    }

    private string DataOf(int port) => Path.Combine(_folder, $"{port}");

    private async Task ServeAsync(int port)
    {
        await RunAsync("pg_ctl", "start", "-D", DataOf(port), "-l", $"{DataOf(port)}.log", "-o", $"-h 127.0.0.1 -p {port} -k ''");
        _running.Push(DataOf(port));
    }

    private async Task RunAsync(string program, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(Path.Combine(programs, program), arguments)
        {
            UserName = Environment.IsPrivilegedProcess ? "postgres" : "", // PostgreSQL refuses to run as root
            WorkingDirectory = "/",
            RedirectStandardOutput = true,
        })!;
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
        {
            throw new InvalidOperationException($"{program} has failed, for the reason above.");
        }
    }
}
