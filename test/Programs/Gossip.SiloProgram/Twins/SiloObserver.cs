using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.SiloProgram.Twins;

/// <summary>Describes a silo. It reads the table only on demand, because the test counts reads.</summary>
internal sealed class SiloObserver(
    ILocalSiloDetails silo,
    IClusterMembershipService membership,
    IMembershipTable table,
    Activations activations,
    IConfiguration configuration,
    IServiceProvider services)
{
    private volatile TableCopy? _table;

    public async Task<SiloView> DescribeAsync(int round)
    {
        var members = membership.CurrentSnapshot.Members.Values.ToList();
        var active = members.Where(static member => member.Status == SiloStatus.Active);
        var changing = members.Where(static member => member.Status is not (SiloStatus.Active or SiloStatus.Dead));
        return new SiloView(
            silo.SiloAddress.ToString(),
            [.. active.Select(static member => member.SiloAddress.ToString())],
            [.. changing.Select(static member => member.SiloAddress.ToString())],
            await DescribeVotingAsync(),
            [.. activations.Values.Where(activation => activation.Round == round)],
            _table);
    }

    /// <summary>Reads the votes. A table that does not answer yet may still heal, so the test's own time limit ends the attempts.</summary>
    public async Task ReadTableAsync(int round)
    {
        while (_table?.Round != round)
        {
            try
            {
                var rows = await table.ReadAllAsync(CancellationToken.None);
                _table = new TableCopy(round, [.. VotesIn(rows)]);
            }
            catch (Exception e)
            {
                Console.WriteLine($"The table does not answer: {e.Message}");
                await Task.Delay(Application.Period);
            }
        }
    }

    private static IEnumerable<Vote> VotesIn(MembershipTableData rows)
    {
        foreach (var (row, _) in rows.Members)
        {
            foreach (var (voter, time) in row.SuspectTimes ?? [])
            {
                yield return new Vote(voter.ToString(), row.SiloAddress.ToString(), time);
            }
        }
    }

    private async Task<Voting?> DescribeVotingAsync()
    {
        if (Hosts.WayOf(configuration) != Way.Alone)
        {
            return null;
        }

        var status = await services.GetRequiredService<GossipNode>().GetTableStatusAsync();
        return new Voting(status.IsVoter, status.IsCoordinator, status.Voters.Length, status.Diagnosis);
    }
}
