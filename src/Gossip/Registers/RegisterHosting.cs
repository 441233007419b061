using Gossip.Agreement;
using Gossip.Engine;
using Gossip.Runtime;
using Gossip.Transport;
using Microsoft.Extensions.Logging;

namespace Gossip.Registers;

/// <summary>
/// The parts of a node that its registers share, such as its identity, transport, clock and logger. A register is a value replicated by consensus: either
/// the table or the lock store.
/// </summary>
/// <param name="Options">The node's options. <see cref="GossipOptions.Table"/> is not null.</param>
/// <param name="Identity">The identity of the node.</param>
/// <param name="Pump">The processing loop of the node's membership protocol.</param>
/// <param name="Views">The node's views of the cluster.</param>
/// <param name="Transport">The network.</param>
/// <param name="Time">The clock.</param>
/// <param name="Logger">The log.</param>
/// <param name="Stopped">Cancelled when the node stops.</param>
internal sealed record RegisterHosting(
    GossipOptions Options, NodeIdentity Identity, Pump Pump, ViewFeed Views, ITransport Transport, TimeProvider Time, ILogger Logger, CancellationToken Stopped)
{
    /// <summary>Measures the calls to the registers. Null if nothing is measured.</summary>
    public RegisterInstruments? Instruments { get; init; }

    public ISystemFacts Facts { get; } = new SystemFacts(Pump, Views, spreadsFacts: !Options.Client);

    /// <summary>Opens or creates the acceptor store, in which this node keeps its votes and its copy of a register.</summary>
    /// <param name="register">The name of the register in log messages.</param>
    /// <param name="directory">The store's directory, or null to keep the store in memory.</param>
    /// <param name="newStoreId">The id to assign if a new store is created.</param>
    /// <param name="openingId">A random id that records which process opened the store last. See <see cref="StoreIdentity.OpenToken"/>.</param>
    /// <param name="format">Decodes the stored values.</param>
    /// <param name="cancellationToken">Cancels the wait for another process that has the files open.</param>
    public async Task<IAcceptorStore> OpenStoreAsync(
        string register, string? directory, Guid newStoreId, Guid openingId, IRegisterFormat format, CancellationToken cancellationToken)
    {
        if (directory is null || Options.Client)
        {
            return new MemoryStore(newStoreId);
        }

        var (path, self) = (Path.GetFullPath(directory), Identity.Instance.Id);
        var store = await SharingViolation.RetryAsync(
            () => DirectoryStore.Open(path, self, newStoreId, new ValueFormat(format), label: StoreOwner.CreateLabel(Options), openToken: openingId),
            Time,
            cancellationToken).ConfigureAwait(false);
        AgreementLog.StoreOpened(Logger, register, path);
        if (!store.IsSafeFromPowerLoss && register == RegisterRole.Table.Name) // warn only once: the lock store uses the same data directory
        {
            AgreementLog.DirectoryNotFlushed(Logger, path);
        }

        return store;
    }

    /// <summary>Creates the settings that describe this node to a register's consensus engine.</summary>
    /// <param name="store">The node's acceptor store for that register.</param>
    /// <param name="format">The format of the register.</param>
    /// <param name="bootstrap">The bootstrap options of the node.</param>
    /// <param name="randomSeed">The seed for all random choices of the engine.</param>
    public AgreementSetup CreateSetup(IAcceptorStore store, IRegisterFormat format, BootstrapPlan bootstrap, ulong randomSeed) => new()
    {
        Self = Identity.Instance,
        Acceptor = new AcceptorId(Identity.Instance.Id, store.Id),
        Address = Identity.Endpoint,
        Cluster = Options.ClusterName + "\0" + Options.ServiceId,
        Format = format,
        Bootstrap = bootstrap,
        IsDurable = store.IsDurable,
        OffersVote = Options.Table!.Votes && !Options.Client,
        IsClient = Options.Client,
        Zone = Options.Table.Zone,
        OpenCount = store is DirectoryStore durable ? durable.OpenCount : 0,
        RandomSeed = randomSeed,

        // Wait long enough for the members to contact this node if it has just restarted.
        BootstrapTiming = new BootstrapTiming { VolatileStartDelay = ProtocolTiming.For(Options.Profile).ReconnectMin * 2 },
    };

    /// <summary>Creates the host of a register. Nothing is sent before it is started.</summary>
    public AgreementHost CreateHost(RegisterRole role, AgreementSetup setup, IAcceptorStore store, IRegisterExtension? extension = null)
    {
        var links = new AgreementLinks(Transport, Pump.Links, Identity, setup.Self, Views, setup.Format, role);
        return new(role, setup, store, links, Facts, Views, Time, Logger, extension) { Instruments = Instruments };
    }
}
