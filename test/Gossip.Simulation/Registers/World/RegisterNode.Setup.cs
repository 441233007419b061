using Gossip.Agreement;

namespace Gossip.Simulation.Registers;

/// <content>The setup of a node. Its timeouts are shorter than those of real nodes, so that more happens in one run.</content>
internal sealed partial class RegisterNode
{
    private const int Zones = 3;
    private static readonly VoterTiming Seats = new()
    {
        Period = TimeSpan.FromMilliseconds(300),
        DurableTimeout = TimeSpan.FromSeconds(2.5),
        VolatileTimeout = TimeSpan.FromSeconds(1.5),
        SilenceTimeout = TimeSpan.FromSeconds(2),
    };

    private static readonly SuccessionTiming Successions = new()
    {
        LossDelay = TimeSpan.FromSeconds(1),
        MissingDelay = TimeSpan.FromSeconds(3),
        RecoveryDelay = TimeSpan.FromSeconds(8),
    };

    private static readonly TransferTiming Transfers = new()
    {
        ChunkBytes = 2000,
        ResendInterval = TimeSpan.FromMilliseconds(50),
        Retention = TimeSpan.FromSeconds(4),
    };

    private AgreementSetup Setup(bool isFirst)
    {
        // A bootstrap node without its earlier storage may have voted. It does not vote again.
        var mayFound = Founders.Contains(Address) && (isFirst || IsDurable || !_hasVoted || world.Bug.RebindsFounders);
        return new AgreementSetup
        {
            Self = Instance,
            Acceptor = Acceptor.Self,
            Address = Address,
            Cluster = "simulated",
            Format = world.Setup.Format,
            Bootstrap = !mayFound ? BootstrapPlan.Never
                : world.Setup.IsByNumber ? new BootstrapPlan(BootstrapMode.Expected, [], (Founders.Length / 2) + 1, Founders.Length)
                : new BootstrapPlan(BootstrapMode.Listed, Founders),
            IsDurable = IsDurable,
            Zone = $"{(char)('a' + (Index % Zones))}",
            OpenCount = Life,
            RandomSeed = world.Random.NextUInt64(),
            ProposerTiming = new ProposerTiming { SessionRetention = world.Setup.SessionRetention },
            BootstrapTiming = world.Setup.Founding,
            VoterTiming = Seats,
            SuccessionTiming = Successions,
            TransferTiming = Transfers,
        };
    }
}
