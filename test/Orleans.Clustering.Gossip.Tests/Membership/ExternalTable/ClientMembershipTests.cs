using System.Globalization;
using System.Net;
using Gossip;
using Gossip.Tests.Messaging;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using StackExchange.Redis;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>What a client's questions cost the database, as Redis counts it. Orleans' own periodic reads are switched off.</summary>
[Real]
public sealed class ClientMembershipTests : IAsyncDisposable
{
    private static readonly TimeSpan Never = TimeSpan.FromHours(1);

    private readonly DatabaseCluster _cluster = new(Database.Redis);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Active_silo_that_gossip_has_lost_causes_no_reads()
    {
        await AddSiloAsync(static silo => silo.AddGossip());
        var lost = await AddSiloAsync(static silo => silo.AddGossip());
        var questions = new ReadQueries();
        await AddClientAsync(questions);
        await lost.Get<GossipNode>().LeaveAsync(TestContext.Current.CancellationToken);
        await questions.AwaitMoreAsync(1);

        Assert.Equal(0, await CountReadsDuringAsync(questions));

        var control = new ReadQueries { AllowsOnlyManagement = true };
        await AddClientAsync(control);
        Assert.NotEqual(0, await CountReadsDuringAsync(control));
        Assert.Equal(1, control.Refused);
    }

    [Fact]
    public async Task Client_that_reaches_no_node_follows_the_silos_without_reads()
    {
        await AddSiloAsync(static _ => { });
        var questions = new ReadQueries();
        var client = await AddClientAsync(questions);

        Assert.Equal(0, await CountReadsDuringAsync(questions));

        var added = await AddSiloAsync(static _ => { });
        await Awaiting.UntilAsync(() => CountUnreached(client) == 2);
        await _cluster.StopAsync(added);
        await Awaiting.UntilAsync(() => CountUnreached(client) == 1);
    }

    [Fact]
    public async Task Silos_without_the_package_are_asked_ever_more_rarely()
    {
        await AddSiloAsync(RemoveGrain);
        var questions = new ReadQueries();
        var client = await AddClientAsync(questions);
        Assert.Equal(1, CountUnreached(client));

        // A client whose questions fail repeats them in each period.
        var control = new ReadQueries { AllowsNothing = true };
        await AddClientAsync(control);
        var before = questions.Answered;
        await Awaiting.UntilAsync(() => control.Refused > 7);

        Assert.InRange(questions.Answered - before, 0, 4);
        Assert.Equal(0, questions.ForCopies);
    }

    [Fact]
    public async Task Client_follows_silos_that_have_gossip_but_not_the_grain()
    {
        await AddSiloAsync(static silo => RemoveGrain(silo.AddGossip()));
        var questions = new ReadQueries();
        var client = await AddClientAsync(questions);

        await AddSiloAsync(static silo => RemoveGrain(silo.AddGossip()));

        await Awaiting.UntilAsync(async () => (await client.Get<ClientMembership>().GetSeedsAsync(TestContext.Current.CancellationToken)).Count == 2);
    }

    [Fact]
    public void Lower_version_is_behind_unless_the_table_has_begun_again()
    {
        var known = SiloAddress.New(IPAddress.Loopback, 1, 1);
        var restarted = SiloAddress.New(IPAddress.Loopback, 1, 2);
        var latest = new MembershipCopy(known, 7, new() { [known] = SiloStatus.Active });

        Assert.True(new MembershipCopy(known, 6, []).IsBehind(latest));
        Assert.False(new MembershipCopy(known, 8, []).IsBehind(latest));
        Assert.False(new MembershipCopy(restarted, 2, []).IsBehind(latest));
    }

    [Fact]
    public async Task Passing_rejection_causes_no_reads_and_lasting_ones_do()
    {
        await AddSiloAsync(static _ => { });
        var questions = new ReadQueries();
        await AddClientAsync(questions);

        questions.Rejections = 2;
        await Awaiting.UntilAsync(() => questions.Rejections == 0);
        await questions.AwaitMoreAsync(1);
        Assert.Equal(0, questions.ForTable);

        questions.Rejections = int.MaxValue;
        await Awaiting.UntilAsync(() => questions.ForTable > 0);
    }

    [Fact]
    public void Reads_begin_at_the_third_failure_and_their_pause_doubles_up_to_a_minute()
    {
        var clock = new TestClock();
        var failures = new DatabaseFallbackRule(clock);

        Assert.Equal([4, 8, 16, 32, 64, 124, 184], SecondsOfReads(200));
        failures.OnSettled();
        Assert.Equal([0, 4], SecondsOfReads(10));
        failures.OnCopy();
        Assert.Equal([4, 8], SecondsOfReads(10));

        List<int> SecondsOfReads(int length)
        {
            List<int> reads = [];
            for (var second = 0; second < length; second += 2)
            {
                reads.AddRange(failures.OnFailure() ? [second] : []);
                clock.Advance(TimeSpan.FromSeconds(2));
            }

            return reads;
        }
    }

    private static int CountUnreached(IHost client) => client.Get<GossipNode>().Messages.HostLink.Undiscovered.Count;

    private static void RemoveGrain(ISiloBuilder silo) =>
        silo.Services.PostConfigure<GrainTypeOptions>(static options => options.Classes.Remove(typeof(MembershipCopyGrain)));

    private Task<IHost> AddSiloAsync(Action<ISiloBuilder> configure) =>
        _cluster.AddSiloAsync(silo => configure(silo.Configure<ClusterMembershipOptions>(static options =>
        {
            options.TableRefreshTimeout = TimeSpan.FromDays(1); // the first period is a random part of this
            options.IAmAliveTablePublishTimeout = TimeSpan.FromDays(1);
            options.DefunctSiloCleanupPeriod = null;
        })));

    private Task<IHost> AddClientAsync(ReadQueries questions) => _cluster.AddClientAsync(client => client
        .AddGossip()
        .AddOutgoingGrainCallFilter(questions)
        .Configure<GatewayOptions>(static options => options.GatewayListRefreshPeriod = Never));

    private async Task<int> CountReadsDuringAsync(ReadQueries questions)
    {
        await using var redis = await ConnectionMultiplexer.ConnectAsync($"{_cluster.Database.Connection},allowAdmin=true");
        var server = redis.GetServers()[0];
        await server.ConfigResetStatisticsAsync();
        await questions.AwaitMoreAsync(2);
        var commands = await server.InfoAsync("commandstats");
        return commands.SelectMany(static section => section)
            .Where(static command => command.Key == "cmdstat_hgetall")
            .Sum(static command => int.Parse(command.Value.Split('=', ',')[1], CultureInfo.InvariantCulture));
    }

    /// <summary>Counts a client's questions about the membership, and refuses them as an application's filter can.</summary>
    private sealed class ReadQueries : IOutgoingGrainCallFilter
    {
        public bool AllowsOnlyManagement { get; init; }

        public bool AllowsNothing { get; init; }

        public int ForCopies { get; private set; }

        public int ForTable { get; private set; }

        /// <summary>How many further calls for the copy fail as if Orleans had rejected them.</summary>
        public int Rejections { get; set; }

        public int Answered { get; private set; }

        public int Refused { get; private set; }

        public Task AwaitMoreAsync(int count)
        {
            var goal = Answered + count;
            return Awaiting.UntilAsync(() => Answered >= goal);
        }

        public async Task Invoke(IOutgoingGrainCallContext context)
        {
            var isForCopy = context.Grain is IMembershipCopyGrain;
            if (isForCopy)
            {
                ForCopies++;
            }
            else if (context.Grain is not IManagementGrain)
            {
                await context.Invoke();
                return;
            }

            ForTable += isForCopy ? 0 : 1;
            if (isForCopy && Rejections > 0)
            {
                Rejections--;
                throw new OrleansException("The target silo has gone.");
            }

            if (AllowsNothing || (AllowsOnlyManagement && isForCopy))
            {
                Refused++;
                throw new UnauthorizedAccessException();
            }

            await context.Invoke();
            Answered++;
        }
    }
}
