using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Gossip.Wire;

namespace Gossip.Agreement;

/// <summary>
/// The information that a node announces by gossip about its store (where its acceptor keeps its state), its vote and its register. The notice changes when
/// the voters change, not with every commit.
/// </summary>
internal sealed record AgreementNotice
{
    private const int StoreField = 1;
    private const int DurableField = 2;
    private const int OffersVoteField = 3;
    private const int ObserverField = 4;
    private const int ZoneField = 5;
    private const int BootstrapListField = 6;
    private const int BootstrapIndexField = 7;
    private const int LineageField = 8;
    private const int ConfigurationField = 9;
    private const int OpenCountField = 10;
    private const int ExpectField = 11;
    private const int ExpectOfField = 12;
    private const int GenerationField = 13;
    private const int StoreObservationField = 14;
    private const int LostStoreEpochField = 15;
    private const int InferredField = 16;
    private const int FailedField = 17;
    private const int MaxZoneBytes = 256;
    private const int SizeHint = 512;

    /// <summary>The identity of the node's store.</summary>
    public required Guid Store { get; init; }

    /// <summary>Whether the store outlives the process.</summary>
    public bool IsDurable { get; init; }

    /// <summary>Whether the node is willing to become or remain a voter. False if the node only reads and writes, is leaving, or has a failed disk.</summary>
    public bool OffersVote { get; init; }

    /// <summary>Whether a failure is the only reason why the node offers no vote. Such a voter keeps its seat until there is a replacement.</summary>
    public bool HasFailed { get; init; }

    /// <summary>
    /// Whether the node is an observer, which never votes. If only observers report a register, that register may be gone. Their reports therefore delay a
    /// bootstrap, but do not prevent it.
    /// </summary>
    public bool IsObserver { get; init; }

    /// <summary>The failure domain of the node.</summary>
    public string Zone { get; init; } = "";

    /// <summary>The identity of the configured list of bootstrap nodes. Empty if the node is not a bootstrap node.</summary>
    public Guid BootstrapList { get; init; }

    /// <summary>
    /// The identity of the list of bootstrap nodes that the node inferred by adding itself to its seeds. Empty if it inferred no list. See
    /// <see cref="BootstrapPlan.IsInferred"/>.
    /// </summary>
    public Guid InferredBootstrapList { get; init; }

    /// <summary>The node's zero-based index in the list of bootstrap nodes, or -1 if it is not in the list.</summary>
    public int BootstrapIndex { get; init; } = -1;

    /// <summary>The number of nodes that the bootstrap needs (<c>InitialNodes</c> or <c>Expect</c>). 0 if the nodes are listed by address.</summary>
    public int Expect { get; init; }

    /// <summary>The largest number of nodes that may take part in the bootstrap (<c>InitialNodes</c> or <c>ExpectOf</c>).</summary>
    public int ExpectOf { get; init; }

    /// <summary>The register that the node knows. None before the bootstrap.</summary>
    public Lineage Lineage { get; init; }

    /// <summary>The current voters, or null. A voter always announces them. Other nodes do so only while they suspect that the majority is lost.</summary>
    public Configuration? Configuration { get; init; }

    /// <summary>The current epoch, if its voters still include a store that this node has lost, and 0 otherwise. That store will never vote again.</summary>
    public long LostStoreEpoch { get; init; }

    /// <summary>The number of times that the store has been opened. If there are two copies of a store, the one with the lower count is outdated.</summary>
    public long OpenCount { get; init; }

    /// <summary>The generation of the process that opened the store. It distinguishes two copies with the same <see cref="OpenCount"/> count.</summary>
    public ulong Generation { get; init; }

    /// <summary>What the node has seen of the voters' stores. This lets a voter find out if its own store is an outdated copy.</summary>
    public ImmutableArray<StoreObservation> StoreObservations { get; init; } = [];

    public byte[] Encode() => WireEncoding.Encode(this, Write, SizeHint);

    [SuppressMessage("Design", "MA0051", Justification = "One case for each field, and nothing else.")]
    public static AgreementNotice? Read(ReadOnlySpan<byte> bytes)
    {
        Guid store = default, bootstrapList = default, inferred = default;
        bool durable = false, offers = false, observer = false, failed = false;
        var zone = "";
        int index = 0, expect = 0, expectOf = 0;
        ulong openCount = 0, generation = 0, lostStoreEpoch = 0;
        var observations = ImmutableArray.CreateBuilder<StoreObservation>();
        Lineage lineage = default;
        Configuration? configuration = null;
        var good = true;
        var reader = new WireReader(bytes);
        while (good && reader.Next())
        {
            switch (reader.Field)
            {
                case StoreField:
                    good = AgreementFields.TryReadGuid(reader.Bytes, out store);
                    break;
                case DurableField:
                    reader.Read(ref durable);
                    break;
                case OffersVoteField:
                    reader.Read(ref offers);
                    break;
                case FailedField:
                    reader.Read(ref failed);
                    break;
                case ObserverField:
                    reader.Read(ref observer);
                    break;
                case ZoneField:
                    reader.Read(ref zone, MaxZoneBytes);
                    break;
                case BootstrapListField:
                    good = AgreementFields.TryReadGuid(reader.Bytes, out bootstrapList);
                    break;
                case InferredField:
                    good = AgreementFields.TryReadGuid(reader.Bytes, out inferred);
                    break;
                case BootstrapIndexField:
                    reader.Read(ref index);
                    break;
                case ExpectField:
                    reader.Read(ref expect);
                    break;
                case ExpectOfField:
                    reader.Read(ref expectOf);
                    break;
                case LineageField:
                    good = AgreementFields.TryReadLineage(reader.Bytes, out lineage);
                    break;
                case ConfigurationField:
                    good = AgreementFields.TryReadConfiguration(reader.Bytes, out configuration);
                    break;
                case OpenCountField:
                    reader.Read(ref openCount);
                    break;
                case GenerationField:
                    reader.Read(ref generation);
                    break;
                case LostStoreEpochField:
                    reader.Read(ref lostStoreEpoch);
                    break;
                case StoreObservationField:
                    good = StoreObservation.TryRead(reader.Bytes, out var observation) && observations.Count < Configuration.MaxAcceptors;
                    observations.Add(observation);
                    break;
            }
        }

        return !good || reader.Malformed || store == Guid.Empty ? null : new AgreementNotice
        {
            Store = store,
            IsDurable = durable,
            OffersVote = offers,
            HasFailed = failed,
            IsObserver = observer,
            Zone = zone,
            BootstrapList = bootstrapList,
            InferredBootstrapList = inferred,
            BootstrapIndex = index - 1,
            Expect = expect,
            ExpectOf = expectOf,
            Lineage = lineage,
            Configuration = configuration,
            LostStoreEpoch = (long)Math.Min(lostStoreEpoch, long.MaxValue),
            OpenCount = (long)Math.Min(openCount, long.MaxValue),
            Generation = generation,
            StoreObservations = observations.ToImmutable(),
        };
    }

    private static void Write(ref WireWriter writer, AgreementNotice notice)
    {
        AgreementFields.Write(ref writer, StoreField, notice.Store);
        writer.Flag(DurableField, notice.IsDurable);
        writer.Flag(OffersVoteField, notice.OffersVote);
        writer.Flag(ObserverField, notice.IsObserver);
        writer.Text(ZoneField, notice.Zone);
        if (notice.BootstrapList != Guid.Empty)
        {
            AgreementFields.Write(ref writer, BootstrapListField, notice.BootstrapList);
        }

        writer.Number(BootstrapIndexField, notice.BootstrapIndex + 1);
        writer.Number(ExpectField, notice.Expect);
        writer.Number(ExpectOfField, notice.ExpectOf);
        if (!notice.Lineage.IsNone)
        {
            AgreementFields.Write(ref writer, LineageField, notice.Lineage);
        }

        if (notice.Configuration is not null)
        {
            AgreementFields.Write(ref writer, ConfigurationField, notice.Configuration);
        }

        writer.Number(OpenCountField, (ulong)notice.OpenCount);
        writer.Number(GenerationField, notice.Generation);
        foreach (var observation in notice.StoreObservations)
        {
            observation.Write(ref writer, StoreObservationField);
        }

        writer.Number(LostStoreEpochField, (ulong)notice.LostStoreEpoch);
        if (notice.InferredBootstrapList != Guid.Empty)
        {
            AgreementFields.Write(ref writer, InferredField, notice.InferredBootstrapList);
        }

        writer.Flag(FailedField, notice.HasFailed);
    }
}
