using System.Text.Json;
using System.Text.Json.Serialization;
using Gossip.Silos;

namespace Gossip.Tool;

/// <summary>
/// Lists every type that the tool prints as JSON, because the native tool has no reflection. A list needs only the type of its items. A test finds
/// the types that are missing here.
/// </summary>
[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    UseStringEnumConverter = true,
    GenerationMode = JsonSourceGenerationMode.Metadata,
    Converters = [typeof(GossipJsonConverter)])]
[JsonSerializable(typeof(AgentCommandEnded))]
[JsonSerializable(typeof(AgentStarted))]
[JsonSerializable(typeof(Operations.BacklogEvent))]
[JsonSerializable(typeof(ClusterMember))]
[JsonSerializable(typeof(Explanation))]
[JsonSerializable(typeof(Finding))]
[JsonSerializable(typeof(GeneratedKey))]
[JsonSerializable(typeof(JsonElement))]
[JsonSerializable(typeof(KeyDeleted))]
[JsonSerializable(typeof(KeyIncremented))]
[JsonSerializable(typeof(LockHeld))]
[JsonSerializable(typeof(LockHolder))]
[JsonSerializable(typeof(MemberChanged))]
[JsonSerializable(typeof(NodeKeys))]
[JsonSerializable(typeof(NodeMetadata))]
[JsonSerializable(typeof(NodeReply))]
[JsonSerializable(typeof(NodeResult))]
[JsonSerializable(typeof(PrefixDeleted))]
[JsonSerializable(typeof(PrintedRow))]
[JsonSerializable(typeof(PublishedTarget))]
[JsonSerializable(typeof(PrintedMessage))]
[JsonSerializable(typeof(RecoverVerb.Copy))]
[JsonSerializable(typeof(RecoverVerb.Recovered))]
[JsonSerializable(typeof(InitVerb.Created))]
[JsonSerializable(typeof(SiloCordoned))]
[JsonSerializable(typeof(SiloDrained))]
[JsonSerializable(typeof(SiloEntry))]
[JsonSerializable(typeof(StoreBackup))]
[JsonSerializable(typeof(StoreUsage))]
[JsonSerializable(typeof(StoreVerb.Entry))]
[JsonSerializable(typeof(string))]
[JsonSerializable(typeof(TableStatus))]
[JsonSerializable(typeof(TaggedNodes))]
[JsonSerializable(typeof(TargetResult))]
[JsonSerializable(typeof(TopVerb.Row))]
[JsonSerializable(typeof(VoterRemoved))]
[JsonSerializable(typeof(WaitingStreams))]
internal sealed partial class ToolJson : JsonSerializerContext
{
    /// <summary>Writes one line. The default encoder escapes every character that a terminal could treat as a control code.</summary>
    public static string Write<T>(T value) => JsonSerializer.Serialize(value, Default.Options.GetTypeInfo<T>());
}
