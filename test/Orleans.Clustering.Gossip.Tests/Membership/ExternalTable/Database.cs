using System.Diagnostics;
using Gossip.Tests;
using Microsoft.Extensions.Hosting;
using Npgsql;
using Samples;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>A Redis or PostgreSQL server of one test, on loopback, with Microsoft's clustering provider for it.</summary>
internal sealed class Database(string kind) : IAsyncDisposable
{
    public const string Redis = "Redis";
    public const string PostgreSql = "PostgreSQL";

    private const string Versions = "/usr/lib/postgresql";

    /// <summary>
    /// The queries that Microsoft's provider loads from the database. Its package has no scripts, so this is the least schema for one cluster.
    /// </summary>
    private const string Schema = """
        create table head as select 0 as version;
        create table silos (
            address text, port int, generation int, siloname text, hostname text, status int, proxyport int,
            starttime timestamptz, iamalivetime timestamptz, suspecttimes text, primary key (address, port, generation));
        create view orleansquery (querykey, querytext) as
        select name, replace(replace(query,
            'THE_SILO', '(address, port, generation) = (@Address, @Port, @Generation)'),
            'SWAP', 'with swap as (update head set version = version + 1 where version = @Version returning 1)')
        from (values
            ('InsertMembershipVersionKey', 'select true'),
            ('MembershipReadAllKey', 'select * from head left join silos on true'),
            ('MembershipReadRowKey', 'select * from head left join silos on THE_SILO'),
            ('GatewaysQueryKey', 'select * from silos where status = @Status and proxyport <> 0'),
            ('UpdateIAmAlivetimeKey', 'update silos set iamalivetime = @IAmAliveTime where THE_SILO'),
            ('InsertMembershipKey', 'SWAP, done as (insert into silos
                select @Address, @Port, @Generation, @SiloName, @HostName, @Status, @ProxyPort, @StartTime, @IAmAliveTime from swap returning 1)
                select exists (table done)'),
            ('UpdateMembershipKey', 'SWAP, done as (update silos
                set (status, suspecttimes, iamalivetime) = (@Status, @SuspectTimes, @IAmAliveTime) from swap where THE_SILO returning 1)
                select exists (table done)'),
            ('CleanupDefunctSiloEntriesKey', 'delete from silos where status = 6 and iamalivetime < @IAmAliveTime'),
            ('DeleteMembershipTableEntriesKey', 'delete from silos')) as queries (name, query);
        """;

    private readonly int _port = FreePorts.FindConsecutive(1);
    private readonly string _folder = Path.Combine(Path.GetTempPath(), $"gossip-database-{Guid.NewGuid():N}");
    private TestProcess? _server;

    /// <summary>The connection string, with timeouts for a busy machine.</summary>
    public string Connection => kind == Redis
        ? $"127.0.0.1:{_port},connectTimeout=60000,asyncTimeout=60000"
        : $"Host=127.0.0.1;Port={_port};Username=postgres;Timeout=60;Command Timeout=60";

    public Task StartAsync() => kind == Redis ? StartRedisAsync() : StartPostgreSqlAsync();

    public ISiloBuilder AddTo(ISiloBuilder silo) => kind == Redis
        ? silo.UseRedisClustering(Connection)
        : silo.UseAdoNetClustering(options => (options.Invariant, options.ConnectionString) = ("Npgsql", Connection));

    public IClientBuilder AddTo(IClientBuilder client) => kind == Redis
        ? client.UseRedisClustering(Connection)
        : client.UseAdoNetClustering(options => (options.Invariant, options.ConnectionString) = ("Npgsql", Connection));

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
        {
            await using var server = _server;
            NpgsqlConnection.ClearPool(new NpgsqlConnection(kind == Redis ? "" : Connection)); // PostgreSQL waits for its clients
            server.Signal("TERM"); // a kill would leave its shared memory behind
            await server.WaitForExitAsync(cancellationToken: CancellationToken.None);
        }

        if (Directory.Exists(_folder))
        {
            Directory.Delete(_folder, recursive: true);
        }
    }

    private async Task StartRedisAsync()
    {
        string[] arguments = ["--bind", "127.0.0.1", "--port", $"{_port}", "--save", "", "--dir", Directory.CreateDirectory(_folder).FullName];
        _server = await TestProcess.StartServerAsync("redis-server", "redis-server", arguments, static () => Task.FromResult(true));
        await _server.WhenAsync("Ready to accept");
    }

    private async Task StartPostgreSqlAsync()
    {
        var programs = (Directory.Exists(Versions) ? Directory.GetDirectories(Versions) : []).FirstOrDefault(
            static version => File.Exists($"{version}/bin/postgres"));
        Skipping.Unless(programs is not null, "PostgreSQL is not installed: apt-get install postgresql.");
        var (exitCode, _, errors) = await TestProcess.RunAsync(Command("initdb", "--no-sync", "--no-locale", "--auth=trust", "--username=postgres", _folder));
        Assert.True(exitCode == 0, errors);
        _server = TestProcess.Start(Command("postgres", "-D", _folder, "-F", "-h", "127.0.0.1", "-p", $"{_port}", "-k", ""));
        await _server.WhenAsync("ready to accept");
        await using var source = NpgsqlDataSource.Create(Connection);
        await using var create = source.CreateCommand(Schema);
        await create.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);

        // PostgreSQL refuses to run as root.
        ProcessStartInfo Command(string program, params string[] arguments) =>
            new($"{programs}/bin/{program}", arguments) { UserName = Environment.IsPrivilegedProcess ? "postgres" : "", WorkingDirectory = "/" };
    }
}
