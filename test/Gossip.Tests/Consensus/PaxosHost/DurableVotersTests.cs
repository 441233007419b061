using Gossip.PaxosHost;
using Gossip.Tests.Coordination;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Node.Registers;

/// <summary>The voters of both registers, on nodes with sockets and data directories.</summary>
[Real]
public sealed class DurableVotersTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    [Long]
    public async Task Two_nodes_write_after_a_cut_link_and_the_death_of_the_coordinator()
    {
        await using var links = new CuttableLinks();
        await using var nodes = new LocalCluster { StopsAtOnce = true };
        for (var i = 0; i < CoordinationNodes.Voters; i++)
        {
            var (relay, table) = (links.Add(), new TableOptions { InitialNodes = CoordinationNodes.Voters, DataDirectory = nodes.DirectoryOf(i) });
            var node = await nodes.AddAsync(options =>
                (options.Table, options.TcpOnly, options.Profile, options.AdvertiseAddress, options.SilenceTimeout) =
                    (table, true, GossipProfile.Lan, relay.Address, null));
            relay.ForwardTo(node.Id, node.Runtime.Transport.LocalEndpoint.ToIPEndPoint());
        }

        await WriteAsync(nodes[0]);
        var coordinator = await nodes.CoordinatorAsync();
        var others = nodes.Nodes.Where(node => node != coordinator).ToList();
        await Awaiting.UntilAsync(async () =>
            await coordinator.GetTableStatusAsync(Token) is { Diagnosis: "", Coordination: { Diagnosis: "", Voters.Length: CoordinationNodes.Voters } });

        // The cut lasts until the coordinator has given up on the voter, and for several checks of the voters after that.
        links.Cut(coordinator.Id, others[0].Id);
        var writes = 1;
        for (var sinceGivenUp = 0; sinceGivenUp < 20; writes++)
        {
            Assert.True(writes < 600, "The coordinator did not notice the cut.");
            await WriteAsync(coordinator);
            await Task.Delay(TimeSpan.FromMilliseconds(200), Token);
            sinceGivenUp += (await coordinator.GetCoordinationStatusAsync(Token))! is { MissingVoters: > 0 } or { Voters.Length: 1 } ? 1 : 0;
        }

        var status = await coordinator.GetTableStatusAsync(Token);
        Assert.Equal((CoordinationNodes.Voters, CoordinationNodes.Voters), (status.Voters.Length, status.Coordination!.Voters.Length));
        await nodes.KillAsync(coordinator);

        foreach (var node in others)
        {
            Assert.Equal(++writes, await WriteAsync(node));
            Assert.Equal(writes, (await node.Table.ReadAllAsync(Token)).Rows.Length);
        }
    }

    [Fact]
    public async Task Second_of_two_nodes_recovers_both_registers_from_its_disk_after_a_restart()
    {
        await using var nodes = new LocalCluster { StopsAtOnce = true };
        var voter = await StartAsync(nodes, 0, TableFounding.Single);
        var second = await StartAsync(nodes, 1, TableFounding.Never);
        await WriteAsync(voter);
        await Awaiting.UntilAsync(() => second.Coordination.Host is not null);
        await WriteAsync(voter);
        await AwaitCopyAsync(voter.TableOrNull!.Agreement, second.TableOrNull!.Agreement);
        await AwaitCopyAsync(voter.Coordination.Host!.Register, second.Coordination.Host!.Register);
        await nodes.KillAsync(voter);
        await nodes.KillAsync(second);

        second = await StartAsync(nodes, 1, TableFounding.Never);
        await second.CoordinationRecovery.RecoverAsync(Token).InTime();
        await second.TableRecovery.RecoverAsync(Token).InTime();

        Assert.Equal(3, await WriteAsync(second));
        Assert.Equal(3, (await second.Table.ReadAllAsync(Token)).Rows.Length);
    }

    private static Task<GossipNode> StartAsync(LocalCluster nodes, int index, TableFounding founding) => nodes.AddAsync(options =>
        (options.Profile, options.Table) = (GossipProfile.Lan, new TableOptions { Founding = founding, DataDirectory = nodes.DirectoryOf(index) }));

    /// <summary>Waits until the second node has the voter's value, and its disk has finished the write.</summary>
    private static Task AwaitCopyAsync(RegisterHost voter, RegisterHost second) => Awaiting.UntilAsync(async () =>
    {
        var latest = await voter.Pump.InvokeAsync(static (engine, _) => engine.Acceptor.Value!.Position, Token);
        return (await voter.Succession.SurveyAsync(recover: false, Token)).Copies.Any(copy => copy.From == second.Setup.Acceptor && copy.Position == latest);
    });

    /// <summary>Adds a row to the table and counts it in the store. Returns the count.</summary>
    private static async Task<long> WriteAsync(GossipNode node)
    {
        var table = await node.Table.ReadAllAsync(Token);
        Assert.True(await node.Table.InsertRowAsync($"{table.Rows.Length}", new byte[1], table.Version, cancellationToken: Token));
        return await node.Store.IncrementAsync("writes", 1, cancellationToken: Token);
    }
}
