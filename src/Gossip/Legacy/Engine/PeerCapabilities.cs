namespace Gossip.Engine;

/// <summary>What a member or a client can do. Only this type interprets <see cref="NodeFeatures"/>, and knows which release each one stands for.</summary>
/// <remarks>
/// The default value describes a peer that has announced nothing. That includes a client up to 0.3 that has only polled, because its polls name no features.
/// </remarks>
internal readonly record struct PeerCapabilities
{
    private readonly ushort _features; // fits into the padding of a ClusterMember

    public PeerCapabilities(NodeFeatures features) => _features = (ushort)(features & NodeFeatures.All);

    /// <summary>The capabilities of this version of the library.</summary>
    public static PeerCapabilities Current => new(NodeFeatures.All);

    /// <summary>Whether the peer accepts requests to change its encryption keys. Since 0.1.</summary>
    public bool TakesKeyChanges => Has(NodeFeatures.KeyChanges);

    /// <summary>Whether the peer accepts messages in lanes. Since 0.2.</summary>
    /// <remarks>Up to 0.3, a lane ignores the probes of its path, but acknowledges their packets on request.</remarks>
    public bool UsesLanes => Has(NodeFeatures.Lanes);

    /// <summary>Whether the peer takes part in locks and the key-value store. Since 0.2.</summary>
    public bool UsesStore => Has(NodeFeatures.Coordination);

    /// <summary>Whether the peer reads changes of subscriptions, and not only their whole list. Since 0.2.</summary>
    public bool ReadsInterestChanges => Has(NodeFeatures.InterestChanges);

    /// <summary>Whether the peer can read and vote on a store that exceeds one frame. Since 0.3.</summary>
    public bool UsesLargeStore => Has(NodeFeatures.LargeStore);

    /// <summary>Whether the peer reads several messages of the agreement from one packet. Since 0.3.</summary>
    public bool ReadsAgreementBatches => Has(NodeFeatures.LargeStore);

    /// <summary>Whether the peer answers probes on a second connection. Since 0.4.</summary>
    public bool AnswersOnBypass => Has(NodeFeatures.ProbeBypass);

    /// <summary>Whether the peer, if it has Orleans, expects some values in Orleans' form alone, and reads no bundle. Only 0.4.</summary>
    /// <remarks>That release has no feature for its form. It is recognised by the bypass, which it added too.</remarks>
    public bool ExpectsSingleForm => Has(NodeFeatures.ProbeBypass) && !ReadsBothForms;

    /// <summary>Whether the peer reads a bundle of the common form and Orleans' form. Since 0.5.</summary>
    public bool ReadsBothForms => Has(NodeFeatures.SiloMessages);

    /// <summary>Whether the peer takes notice of silos that start or stop, and gives such notice as a silo. Since 0.5.</summary>
    public bool UsesSiloNotices => Has(NodeFeatures.SiloMessages);

    /// <summary>Whether the peer knows no layout of stored values in which one form refers to the other. Before 0.6.</summary>
    /// <remarks>Those layouts have no feature of their own. The same release added the lifelines.</remarks>
    public bool ReadsOnlyWholeLayout => !Has(NodeFeatures.Lifelines);

    /// <summary>Whether the peer answers on lifelines. Since 0.6.</summary>
    public bool AnswersOnLifelines => Has(NodeFeatures.Lifelines);

    /// <summary>Whether the peer sends and receives the notice that a silo was declared dead. Since 0.6.</summary>
    public bool UsesDeathNotices => Has(NodeFeatures.Lifelines);

    /// <summary>Whether the peer answers a trial on all connections of its sender. Since 0.6.</summary>
    public bool AnswersTrialsEverywhere => Has(NodeFeatures.Lifelines);

    /// <summary>Whether the peer accepts and relays a caller's context beyond the limits of a message's headers. Since 0.6.</summary>
    public bool TakesLargeContexts => Has(NodeFeatures.LargeContexts);

    /// <summary>Whether the peer answers the heartbeats of the agreement, and reads its packets on a bypass. Since 0.10.</summary>
    public bool UsesAgreementBypass => Has(NodeFeatures.AgreementBypass);

    /// <summary>Adds the features of a further announcement. None is taken away, because a poll may name none.</summary>
    public PeerCapabilities With(NodeFeatures features) => new((NodeFeatures)_features | features);

    private bool Has(NodeFeatures feature) => ((NodeFeatures)_features & feature) != NodeFeatures.None;
}
