using System.Collections.Immutable;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Gossip;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Orleans.Configuration;
using Samples;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Tests when a silo reports to Orleans that another one is dead.</summary>
[Real]
public sealed class DeathReporterTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Silo_whose_process_has_ended_is_reported_at_once(bool limitsPauses)
    {
        using var orleans = new Membership(isPaused: false);
        await ReportAsync(orleans, limitsPauses ? TimeSpan.FromHours(1) : null, _ => orleans.Killed);
    }

    [Fact]
    public async Task By_default_a_silent_silo_is_reported_only_after_its_end()
    {
        using var orleans = new Membership(isPaused: true);
        await ReportAsync(orleans, pauseLimit: null, async _ =>
        {
            await orleans.WhenCheckedAsync();
            Assert.False(orleans.Killed.IsCompleted);
            orleans.End();
            await orleans.Killed;
        });
    }

    [Fact]
    public async Task Silo_is_reported_no_more_when_gossip_sees_it_alive()
    {
        using var orleans = new Membership(isPaused: true);
        await using var cluster = await Providers.StartAsync(2);
        var (reporter, other) = (cluster.Handle(0), cluster.Handle(1).Node);
        var view = await reporter.Node.WaitForMembersAsync(2, Token);

        // The member is alive in the view, so this old statement has no effect.
        await reporter.Part<DeathReporter>().ReportAsync(orleans, view.Find(other.Id)! with { State = MemberState.Dead }, orleans.Silo).WaitAsync(Token);

        Assert.False(orleans.Killed.IsCompleted);
    }

    [Fact]
    public async Task Silo_whose_ports_refuse_is_not_reported_at_once_if_it_died_connected()
    {
        await using var cluster = await Providers.StartAsync(2);
        var (reporter, other) = (cluster.Handle(0).Node, cluster.Handle(1).Node);
        await other.Table.ReadAllAsync(Token);
        using var resumed = new ManualResetEventSlim();
        var paused = Task.Run(() => other.Runtime.Pump.CallAsync((_, _) => resumed.Wait(Token), Token), Token);
        var view = await reporter.WaitForViewAsync(view => view.Find(other.Id) is { State: MemberState.Dead }, Token);
        var watch = new RefusedWatch(reporter, view.Find(other.Id)!);

        await watch.RunAsync(Token);

        resumed.Set();
        await paused;
        Assert.Equal((2, 0), (watch.Checks, watch.Reports));
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public async Task Silo_whose_ports_refuse_is_reported_at_once_only_on_proof(bool isProven, int reports)
    {
        await using var cluster = await Providers.StartAsync(1);
        var reporter = cluster.Handle(0).Node;
        var watch = new RefusedWatch(reporter, Forgotten(reporter) with { Refuses = true, IsLivenessConnectionClosed = isProven });

        await watch.RunAsync(Token);

        Assert.Equal((2, reports), (watch.Checks, watch.Reports));
    }

    [Theory]
    [InlineData(true, true, true)]
    [InlineData(false, true, false)]
    [InlineData(true, false, false)]
    public async Task Ended_silo_is_reported_unless_votes_or_liveness_are_off(bool votes, bool isLivenessEnabled, bool isReported)
    {
        using var orleans = new Membership(isPaused: false);
        await using var cluster = await Providers.StartAsync(1);
        await using var reporter = await JoinAsync(cluster, options => options.DeathVotes = votes ? DeathVotes.OnProof : DeathVotes.None);
        reporter.Options<ClusterMembershipOptions>().LivenessEnabled = isLivenessEnabled;
        await orleans.JoinAsync(reporter.Table);
        var ended = Forgotten(reporter.Node) with { IsLivenessConnectionClosed = true, Address = orleans.Silo.Endpoint };

        await reporter.Part<DeathReporter>().ReportAsync(orleans, ended, orleans.Silo).WaitAsync(Token);

        Assert.Equal(isReported, orleans.Killed.IsCompleted);
    }

    [Theory]
    [InlineData(SiloStatus.Dead, true)]
    [InlineData(SiloStatus.Active, false)]
    public async Task Vote_needs_a_living_voter_and_evidence_that_outlasts_the_read(SiloStatus own, bool stillHolds)
    {
        using var orleans = new Membership(isPaused: false, others: 2);
        await using var cluster = await Providers.StartAsync(1);
        await using var voter = await JoinAsync(cluster, status: own);
        await orleans.JoinAsync(voter.Table);

        Assert.False(await VoteAsync(voter, orleans, stillHolds ? DeathReport.Vote : DeathReport.None));

        Assert.Empty((await voter.Table.ReadRow(orleans.Silo)).Members[0].Item1.SuspectTimes ?? []);
        Assert.False(orleans.Killed.IsCompleted);
    }

    [Fact]
    public async Task Last_of_three_silos_needs_no_vote_of_one_that_has_ended()
    {
        using var orleans = new Membership(isPaused: false);
        await using var cluster = await Providers.StartAsync(1);
        await using var last = await JoinAsync(cluster);
        var other = await JoinAsync(cluster, static options => options.Table!.Votes = false);
        await orleans.JoinAsync(last.Table);
        await VoteAsync(last, orleans);
        Assert.False(orleans.Killed.IsCompleted);

        await last.Node.UntilWatchingAsync(other.Node);
        await other.Node.FallSilentAsync();
        await other.Node.Runtime.DisposeAsync();
        await last.Node.WaitForViewAsync(view => view.Find(other.Node.Id) is { IsEndProven: true }, Token);
        await VoteAsync(last, orleans);

        Assert.True(orleans.Killed.IsCompleted);
    }

    [Fact]
    public async Task Silent_silo_is_reported_only_after_the_limit_of_a_test()
    {
        using var orleans = new Membership(isPaused: true);
        var pause = TimeSpan.FromSeconds(1);
        Assert.InRange(await ReportAsync(orleans, pause, _ => orleans.Killed), pause, TimeSpan.MaxValue);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Silence_is_not_reported_while_either_silo_has_a_debugger(int debugged)
    {
        await using var cluster = await Providers.StartAsync(2);
        var (reporter, silo) = (cluster.Handle(0), cluster.Handle(debugged));
        var silent = (await reporter.Node.WaitForMembersAsync(2, Token)).Find(cluster.Handle(1).Node.Id)! with { State = MemberState.Dead };
        foreach (var isAttached in new[] { true, false })
        {
            await silo.Part<DebuggerWatch>().AnnounceAsync(isAttached);
            await reporter.Node.WaitForViewAsync(view => DebuggerWatch.IsDebugged(view.Find(silo.Node.Id)!) == isAttached, Token);
            Assert.Equal(!isAttached, reporter.Part<DeathReporter>().MayReportSilence(silent));
        }
    }

    [Fact]
    public async Task Silence_of_a_silo_without_a_gossip_port_is_not_reported_by_default()
    {
        await using var cluster = await Providers.StartAsync(1);
        var silent = cluster.Handle(0).Node.View.Local with { State = MemberState.Dead, Address = new IPEndPoint(IPAddress.Any, 0) };

        Assert.False(cluster.Handle(0).Part<DeathReporter>().MayReportSilence(silent));
    }

    /// <summary>Orleans would keep the report until the majority is back, and then declare a living silo dead.</summary>
    [Fact]
    public async Task Silent_silo_is_not_reported_without_a_majority()
    {
        using var orleans = new Membership(isPaused: true);
        var name = $"test-{Guid.NewGuid()}";
        var voter = ProviderHandle.Silo(name, static options =>
        {
            Providers.Configure(options, []);
            options.Table!.Founding = TableFounding.Single;
        });
        await voter.Table.InitializeMembershipTable(true);
        await using var reporter = ProviderHandle.Silo(name, options =>
        {
            Providers.Configure(options, [voter.Address]);
            options.Table!.Votes = false;
            options.PauseLimit = TimeSpan.Zero;
        });
        await reporter.Table.InitializeMembershipTable(true);
        var id = voter.Node.Id;
        await voter.Node.Runtime.DisposeAsync();
        var view = await reporter.Node.WaitForViewAsync(view => view.Find(id) is { State: MemberState.Dead }, Token);

        var reporting = reporter.Part<DeathReporter>().ReportAsync(orleans, view.Find(id)!, orleans.Silo);
        await orleans.WhenCheckedAsync();
        await orleans.WhenCheckedAsync(); // the first check has had its effect

        Assert.False(orleans.Killed.IsCompleted || reporting.IsCompleted);
    }

    [Fact]
    public async Task Silo_is_declared_dead_with_the_vote_of_a_second_silo()
    {
        using var orleans = new Membership(isPaused: false, others: 2);
        await using var cluster = await Providers.StartAsync(1);
        await using var first = await JoinAsync(cluster);
        await using var second = await JoinAsync(cluster);
        await orleans.JoinAsync(first.Table);

        await VoteAsync(first, orleans);
        await VoteAsync(first, orleans);
        Assert.False(orleans.Killed.IsCompleted);
        Assert.Single((await second.Table.ReadRow(orleans.Silo)).Members[0].Item1.SuspectTimes!);

        await VoteAsync(second, orleans);
        Assert.True(orleans.Killed.IsCompleted);
    }

    [Fact]
    public async Task Silence_that_only_one_silo_reports_is_a_vote()
    {
        using var orleans = new Membership(isPaused: true, others: 2);
        await using var cluster = await Providers.StartAsync(1);
        await using var reporter = await JoinAsync(cluster, static options => options.PauseLimit = TimeSpan.Zero);
        await orleans.JoinAsync(reporter.Table);

        _ = reporter.Part<DeathReporter>().ReportAsync(orleans, Forgotten(reporter.Node), orleans.Silo);
        await Awaiting.UntilAsync(async () => orleans.Killed.IsCompleted || (await reporter.Table.ReadRow(orleans.Silo)).Members[0].Item1.SuspectTimes is [_]);

        Assert.False(orleans.Killed.IsCompleted);
        await orleans.TryKill(orleans.Silo); // ends the report
    }

    /// <summary>A dead member that the view of the node does not have.</summary>
    private static global::Gossip.ClusterMember Forgotten(GossipNode node) =>
        node.View.Local with { Instance = new(new NodeId(7), 1), State = MemberState.Dead };

    private static Task<bool> VoteAsync(ProviderHandle voter, Membership orleans, DeathReport report = DeathReport.Vote) =>
        voter.Service<VoteWriter>().TryCastAsync(orleans, orleans.Silo, () => report, Token);

    /// <summary>Starts the provider of a silo, and gives that silo a row.</summary>
    private static async Task<ProviderHandle> JoinAsync(
        LocalCluster cluster, Action<GossipClusteringOptions>? configure = null, SiloStatus status = SiloStatus.Active)
    {
        var row = Entries.New(status);
        row.SiloAddress = SiloAddress.New(IPAddress.Loopback, FreePorts.FindConsecutive(1), 1);
        var silo = ProviderHandle.Silo(cluster.Name, Configure, services: services => new StandInHost().AddTo(services, row.SiloAddress));
        await silo.Table.InitializeMembershipTable(true);
        await InsertAsync(silo.Table, row);
        return silo;

        void Configure(GossipClusteringOptions options)
        {
            Providers.Configure(options, [cluster.Handle(0).Address]);
            configure?.Invoke(options);
        }
    }

    private static async Task InsertAsync(IMembershipTable table, MembershipEntry row) =>
        Assert.True(await table.InsertRow(row, (await table.ReadAll()).Version.Next()));

    /// <summary>Has a silo report the death of another one. Returns the time until the awaited end.</summary>
    private static async Task<TimeSpan> ReportAsync(Membership orleans, TimeSpan? pauseLimit, Func<Task, Task> end)
    {
        await using var cluster = await Providers.StartAsync(1);
        await using var reporter = await JoinAsync(cluster, Configure);
        var victim = ProviderHandle.Silo(
            cluster.Name,
            options => Providers.Configure(options, [cluster.Handle(0).Address]),
            services: services => new StandInHost().AddTo(services, orleans.Silo));
        await victim.Table.InitializeMembershipTable(true);
        await orleans.JoinAsync(reporter.Table);
        await reporter.Node.WaitForMembersAsync(3, Token);
        await reporter.Node.UntilWatchingAsync(victim.Node);

        var id = victim.Node.Id;
        await victim.Node.FallSilentAsync();
        await victim.Node.Runtime.DisposeAsync();
        var view = await reporter.Node.WaitForViewAsync(view => view.Find(id) is { State: MemberState.Dead }, Token);
        await reporter.Table.ReadAll(); // the victim may have been a voter, and a report waits only a second for the table
        var clock = Stopwatch.StartNew();
        await end(reporter.Part<DeathReporter>().ReportAsync(orleans, view.Find(id)!, orleans.Silo)).WaitAsync(Token);
        return clock.Elapsed;

        void Configure(GossipClusteringOptions options) => options.PauseLimit = pauseLimit;
    }

    /// <summary>Finds all ports refusing, and ends with its second check.</summary>
    private sealed class RefusedWatch(GossipNode node, global::Gossip.ClusterMember suspect)
        : SuspectMonitor(node, suspect, new(TimeSpan.MaxValue, TimeSpan.MaxValue), TimeProvider.System)
    {
        public int Checks { get; private set; }

        public int Reports { get; private set; }

        protected override bool IsPending => Checks < 2;

        protected override bool MayReportSilence => true;

        protected override bool IsSilo(global::Gossip.ClusterMember member) => false;

        protected override bool IsSameSilo(global::Gossip.ClusterMember successor) => false;

        protected override Task<PortProbeResult> CheckPortsAsync(TimeSpan timeout, CancellationToken cancellationToken)
        {
            Checks++;
            return Task.FromResult(PortProbeResult.Refusing);
        }

        protected override Task<bool> HasMajorityAsync(CancellationToken cancellationToken) => Task.FromResult(true);

        protected override Task ReportAsync(Func<DeathReport> decide, CancellationToken cancellationToken) => Task.FromResult(++Reports);
    }

    /// <summary>
    /// Orleans' view of a silo with a port of its own, and of others. The system accepts connections for a paused process, and refuses them after its end.
    /// </summary>
    private sealed class Membership : IClusterMembershipService, IDisposable
    {
        private readonly TaskCompletionSource _killed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly Socket _port = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        private readonly int _others;
        private int _reads;

        public Membership(bool isPaused, int others = 0)
        {
            _others = others;
            _port.Bind(new IPEndPoint(IPAddress.Loopback, 0));
            Silo = SiloAddress.New((IPEndPoint)_port.LocalEndPoint!, 1);
            if (isPaused)
            {
                _port.Listen();
            }
        }

        public SiloAddress Silo { get; }

        public Task Killed => _killed.Task;

        public ClusterMembershipSnapshot CurrentSnapshot => new(
            Enumerable.Range(0, _others).Select(static _ => Entries.New().SiloAddress).Append(Silo).ToImmutableDictionary(
                static silo => silo,
                silo => new Orleans.Runtime.ClusterMember(silo, silo.Equals(Silo) && _killed.Task.IsCompleted ? SiloStatus.Dead : SiloStatus.Active, "silo")),
            new MembershipVersion(Interlocked.Increment(ref _reads)));

        /// <summary>Adds the silo and the others to the table.</summary>
        public async Task JoinAsync(IMembershipTable table)
        {
            var entry = Entries.New(SiloStatus.Active);
            entry.SiloAddress = Silo;
            await InsertAsync(table, entry);
            for (var i = 0; i < _others; i++)
            {
                await InsertAsync(table, Entries.New(SiloStatus.Active));
            }
        }

        /// <summary>Waits until another process has connected to the silo port.</summary>
        public async Task WhenCheckedAsync() => (await _port.AcceptAsync(Token)).Dispose();

        /// <summary>Ends the process, so that its port refuses connections.</summary>
        public void End() => _port.Dispose();

        public IAsyncEnumerable<ClusterMembershipSnapshot> MembershipUpdates => throw new NotSupportedException();

        public ValueTask Refresh(MembershipVersion minimumVersion = default, CancellationToken cancellationToken = default) => ValueTask.CompletedTask;

        public Task<bool> TryKill(SiloAddress siloAddress)
        {
            _killed.TrySetResult();
            return Task.FromResult(true);
        }

        public void Dispose() => _port.Dispose();
    }
}
