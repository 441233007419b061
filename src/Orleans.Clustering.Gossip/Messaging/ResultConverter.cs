using System.Collections.Immutable;
using System.Globalization;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>Lets grains take and return the results of messages, locks and the store.</summary>
[RegisterConverter]
internal sealed class ResultConverter(IServiceProvider services) :
    IConverter<NodeId, NodeIdData>,
    IConverter<NodeInstance, NodeInstanceData>,
    IConverter<TargetResult, TargetResultData>,
    IConverter<SendResult, SendResultData>,
    IConverter<PublishedTarget, PublishedTargetData>,
    IConverter<PublishResult, PublishResultData>,
    IConverter<LockHolder, LockHolderData>,
    IConverter<StoreEntry, StoreEntryData>,
    IConverter<StoreChange, StoreChangeData>
{
    public NodeId ConvertFromSurrogate(in NodeIdData surrogate) => new(surrogate.Value);

    public NodeIdData ConvertToSurrogate(in NodeId value) => new(UInt128.Parse($"{value}", NumberStyles.HexNumber, CultureInfo.InvariantCulture));

    public NodeInstance ConvertFromSurrogate(in NodeInstanceData surrogate) => new(surrogate.Id, surrogate.Generation);

    public NodeInstanceData ConvertToSurrogate(in NodeInstance value) => new(value.Id, value.Generation);

    public TargetResult ConvertFromSurrogate(in TargetResultData surrogate) => new(surrogate.Target, surrogate.Outcome, surrogate.Error);

    public TargetResultData ConvertToSurrogate(in TargetResult value) => new(value.Target, value.Outcome, value.Error);

    public SendResult ConvertFromSurrogate(in SendResultData surrogate) => new(surrogate.Targets) { SkippedSender = surrogate.SkippedSender };

    public SendResultData ConvertToSurrogate(in SendResult value) => new(value.Targets, value.SkippedSender);

    public PublishedTarget ConvertFromSurrogate(in PublishedTargetData surrogate) =>
        new(surrogate.Target, surrogate.QueueGroup, surrogate.Outcome, surrogate.Error);

    public PublishedTargetData ConvertToSurrogate(in PublishedTarget value) => new(value.Target, value.QueueGroup, value.Outcome, value.Error);

    public PublishResult ConvertFromSurrogate(in PublishResultData surrogate) => new(surrogate.Targets);

    public PublishResultData ConvertToSurrogate(in PublishResult value) => new(value.Targets);

    public LockHolder ConvertFromSurrogate(in LockHolderData surrogate) =>
        new(surrogate.Name, surrogate.Node, surrogate.Address, surrogate.Token, surrogate.IsShared);

    public LockHolderData ConvertToSurrogate(in LockHolder value) => new(value.Name, value.Node, value.Address, value.Token, value.IsShared);

    public StoreEntry ConvertFromSurrogate(in StoreEntryData surrogate) =>
        StoreEntry.Create(surrogate.Key, surrogate.Value, surrogate.Version, services.GetRequiredService<IOptions<GossipOptions>>().Value.MessageTypes);

    public StoreEntryData ConvertToSurrogate(in StoreEntry value) => new(value.Key, value.Value, value.Version);

    public StoreChange ConvertFromSurrogate(in StoreChangeData surrogate) => new(surrogate.Key, surrogate.Entry, surrogate.Position, surrogate.HasGap);

    public StoreChangeData ConvertToSurrogate(in StoreChange value) => new(value.Key, value.Entry, value.Position, value.HasGap);
}

// The order of the parameters is the format. Add new ones at the end.
[GenerateSerializer, Immutable, Alias("gossip.NodeId")]
internal record struct NodeIdData(UInt128 Value);

[GenerateSerializer, Immutable, Alias("gossip.NodeInstance")]
internal record struct NodeInstanceData(NodeId Id, ulong Generation);

[GenerateSerializer, Immutable, Alias("gossip.TargetResult")]
internal record struct TargetResultData(NodeInstance Target, SendOutcome Outcome, string? Error);

[GenerateSerializer, Immutable, Alias("gossip.SendResult")]
internal record struct SendResultData(ImmutableArray<TargetResult> Targets, bool SkippedSender);

[GenerateSerializer, Immutable, Alias("gossip.PublishedTarget")]
internal record struct PublishedTargetData(NodeInstance Target, string? QueueGroup, SendOutcome Outcome, string? Error);

[GenerateSerializer, Immutable, Alias("gossip.PublishResult")]
internal record struct PublishResultData(ImmutableArray<PublishedTarget> Targets);

[GenerateSerializer, Immutable, Alias("gossip.LockHolder")]
internal record struct LockHolderData(string Name, NodeInstance Node, string Address, long Token, bool IsShared);

[GenerateSerializer, Immutable, Alias("gossip.StoreEntry")]
internal record struct StoreEntryData(string Key, MessagePayload Value, long Version);

[GenerateSerializer, Immutable, Alias("gossip.StoreChange")]
internal record struct StoreChangeData(string Key, StoreEntry? Entry, long Position, bool HasGap);
