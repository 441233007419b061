using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>Opens the reminder tables of a running silo, including the one that Orleans has not started, and knows which are in use.</summary>
internal sealed class ReminderTables(IServiceProvider services, ReminderProviderLookup choice)
{
    /// <summary>Some providers retry their start for ever.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private Task? _databaseStart;

    public async Task<IReminderTable> OpenAsync(ReminderHome home, CancellationToken cancellationToken)
    {
        if (services.GetRequiredService<ISiloStatusOracle>().CurrentStatus != SiloStatus.Active)
        {
            throw new GossipClusteringException("Reminders can be copied only on an active silo. Wait until the host has started.");
        }

        return home == ReminderHome.GossipStore ? OpenStore() : await OpenDatabaseAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Whether a live silo may keep its reminders there. A silo that gossip does not reach may use either place.</summary>
    public bool IsInUse(ReminderHome home)
    {
        var members = services.GetRequiredService<GossipNode>().View.Present.ToLookup(SiloAddressMetadata.SiloOf);
        var silos = services.GetRequiredService<ISiloStatusOracle>().GetApproximateSiloStatuses(onlyActive: false);
        var living = silos.Where(static silo => silo.Value != SiloStatus.Dead);
        return !living.All(silo => members[silo.Key].Any(member => ReminderProviderLookup.UsesOtherThan(home, member)));
    }

    private GossipReminderTable OpenStore()
    {
        if (services.GetRequiredService<IOptions<GossipClusteringOptions>>().Value.Table is null)
        {
            throw new GossipClusteringException(
                "Reminders cannot be copied, because the store is disabled on this silo. "
                    + "Deploy Gossip:Table:InitialNodes and Gossip:Table:DataDirectory first.");
        }

        return new GossipReminderTable(new SiloStore(services));
    }

    private async Task<IReminderTable> OpenDatabaseAsync(CancellationToken cancellationToken)
    {
        var table = services.GetServices<IReminderTable>().LastOrDefault(static table => table is not GossipReminderTable)
            ?? throw new GossipClusteringException(
                "Reminders cannot be copied, because this silo has no reminder provider for a database. "
                + "Add it by Orleans:Reminders:ProviderType, or in code before UseGossipReminders().");
        if (!choice.IsOurs)
        {
            return table;
        }

        try
        {
            await StartOnceAsync(table).WaitAsync(StartTimeout, cancellationToken).ConfigureAwait(false);
            return table;
        }
        catch (TimeoutException e)
        {
            throw new GossipClusteringException(
                $"Reminders cannot be copied, because {table.GetType().Name} could not reach its database. Check its settings and the log.", e);
        }
    }

    /// <summary>Each start of a provider can open a connection, which only the silo's end closes.</summary>
    private Task StartOnceAsync(IReminderTable table)
    {
        lock (_gate)
        {
            if (_databaseStart is null or { IsFaulted: true } or { IsCanceled: true })
            {
                var stopping = services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
                _databaseStart = Task.Run(() => table.StartAsync(stopping), stopping);
            }

            return _databaseStart;
        }
    }
}
