using System.Collections.Concurrent;
using System.Text.Json.Serialization;
using Gossip.Codecs;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Messaging;

/// <summary>A way in which one form of a silo's value loses or reveals what the other does not.</summary>
internal enum RuleDifference
{
    MemberWithoutId,
    UnfilledMember,
    JsonCallback,
    IgnoredParameter,
    ParameterOrder,
    BypassedConverter,
    StoredByConverter,
    StoredByName,
    StoredWithoutRoom,
    StoredCompact,
    StoredCommonFirst,
}

/// <summary>Warns of each <see cref="RuleDifference"/> once for each type. Thread-safe.</summary>
internal sealed partial class RuleWarnings
{
    private const string OrOldRules = $", or set {CompatibilityRules.Setting} on all nodes.";
    private const string OrHarmless = " If it hides nothing, call MessageTypes.DeclareConverterHarmless<T>() with the type that it converts.";

    private readonly ConcurrentDictionary<(Type, RuleDifference), bool> _given = new();

    public ILogger Logger { get; set; } = NullLogger.Instance;

    /// <summary>Looks at a type that is written in Orleans' form, although MessagePack could hold it.</summary>
    public void Inspect(Type type, ValueUse use)
    {
        var fields = OrleansFields.Of(type);
        var ignored = OrleansFields.PositionalOf(type).Where(OrleansFields.IsIgnoredByJson).Select(static property => property.Name);
        WarnOfMembers(type, RuleDifference.IgnoredParameter, ignored.Intersect(NamesOf(FieldRole.Carried), StringComparer.Ordinal));
        if (use == ValueUse.Stored)
        {
            return; // its reader fills in the rest
        }

        WarnOfMembers(type, RuleDifference.MemberWithoutId, NamesOf(FieldRole.WithoutId));
        if (type.IsAssignableTo(typeof(IJsonOnDeserialized)))
        {
            WarnOfMembers(type, RuleDifference.JsonCallback, NamesOf(FieldRole.Computed));
        }

        IEnumerable<string> NamesOf(FieldRole role) => fields.Where(field => field.Role == role).Select(static field => field.Name);
    }

    public void Warn(Type type, RuleDifference difference, string members = "")
    {
        if (!_given.ContainsKey((type, difference)) && _given.TryAdd((type, difference), true))
        {
            var explanation = Explain(difference, members);
            var concernsOnlyRollbacks = difference is RuleDifference.StoredCompact or RuleDifference.StoredCommonFirst;
            var level = concernsOnlyRollbacks ? LogLevel.Information : LogLevel.Warning;
            LogDifference(Logger, level, type, explanation);
        }
    }

    private static string Explain(RuleDifference difference, string members) => difference switch
    {
        RuleDifference.MemberWithoutId => $"loses {members} in messages between silos, as in a grain call. "
            + $"Give each an [Id] in a type with [GenerateSerializer], or mark it with [field: NonSerialized]{OrOldRules}",
        RuleDifference.UnfilledMember => $"may lack {members} when it is read from the store, because its two forms cannot be matched. "
            + $"Give each an [Id]{OrOldRules}",
        RuleDifference.JsonCallback => $"may lack {members} in messages between silos, because Orleans does not call OnDeserialized. "
            + $"Compute such members when they are read{OrOldRules}",
        RuleDifference.IgnoredParameter => $"reveals {members} in messages and in the store, because Orleans writes parameters despite [JsonIgnore]. "
            + $"Move each into a property without [Id]{OrOldRules}",
        RuleDifference.ParameterOrder => "was written by a program that has its parameters in another order, so their values arrive in the wrong places. "
            + $"Use one order in all programs{OrOldRules}",
        RuleDifference.BypassedConverter => "is written by Orleans' serializer, as in a grain call, which does not use the JSON converter within it. "
            + "If that converter hides a secret, register the type with a codec." + OrHarmless,
        RuleDifference.StoredByConverter => "is stored only as MessagePack, because a JSON converter within it may hide a secret. "
            + "Its members are read by name, its times in UTC, and its collections without comparers. To confirm that, register the type with a codec."
            + OrHarmless,
        RuleDifference.StoredWithoutRoom => RollbackNotes.WithoutRoom,
        RuleDifference.StoredCompact => RollbackNotes.Compact,
        RuleDifference.StoredCommonFirst => RollbackNotes.CommonFirst,
        _ => "is stored only as MessagePack while the store is half full. Its members are then read by name. "
            + "If you rename one, keep its stored name with [JsonPropertyName].",
    };

    [LoggerMessage(EventId = 413, Message = "{Type} {Explanation} This is logged once for each type.")]
    private static partial void LogDifference(ILogger logger, LogLevel level, Type type, string explanation);

    public void WarnOfMembers(Type type, RuleDifference difference, IEnumerable<string> names)
    {
        if (string.Join(", ", names) is { Length: > 0 } members)
        {
            Warn(type, difference, members);
        }
    }
}
