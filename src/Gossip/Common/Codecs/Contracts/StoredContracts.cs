using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Codecs;

/// <summary>The contracts of stored values. A later release of the application reads those, and may have other names and initializers.</summary>
internal static class StoredContracts
{
    /// <summary>Marks a second property for a member. It comes first, so that the member's own name decides where an entry has both.</summary>
    public const int OrderOfOtherName = int.MinValue;

    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> Known = [];

    /// <summary>Gets the stored form of a completed contract. One that the user has created by hand stays as it is.</summary>
    public static JsonTypeInfo<T>? Of<T>(JsonTypeInfo<T>? contract)
    {
        if (contract?.Options.TypeInfoResolver is not { } resolver)
        {
            return contract;
        }

        var stored = Known.GetValue(contract.Options, options => PayloadContracts.Seal(new(options) { TypeInfoResolver = resolver.WithAddedModifier(Follow) }));
        return stored.GetTypeInfo<T>();
    }

    private static void Follow(JsonTypeInfo info)
    {
        foreach (var property in info.Properties.ToList())
        {
            if (property is not { Get: not null, AttributeProvider: MemberInfo member })
            {
                continue;
            }

            if (SerializerAttributes.OtherName(member)?.Replace("_", "", StringComparison.Ordinal) is { } name && RuntimeFeature.IsDynamicCodeSupported)
            {
                AddOtherName(info, property, member, name);
            }
            else if (PayloadContracts.OmitsDefault(property, info.Type) && !ValueLayout.Of(property.PropertyType).IsOpaque)
            {
                property.ShouldSerialize = null; // a later release may give the member an initializer
            }
        }
    }

    /// <summary>
    /// Stores a member under both of its names, unless they differ only in case and underscores. It can then be renamed under the attribute's.
    /// </summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "The contract already has a property of this type.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Only called where code can be generated at run time.")]
    private static void AddOtherName(JsonTypeInfo info, JsonPropertyInfo property, MemberInfo member, string name)
    {
        var names = info.Properties.Select(static other => other.Name).Append(member.Name);
        if (property.Set is not null && !names.Contains(name, StringComparer.OrdinalIgnoreCase))
        {
            var other = info.CreateJsonPropertyInfo(property.PropertyType, name);
            (other.Get, other.Set, other.ShouldSerialize) = (property.Get, property.Set, property.ShouldSerialize);
            (other.CustomConverter, other.AttributeProvider, other.Order) = (property.CustomConverter, member, OrderOfOtherName);
            info.Properties.Add(other);
        }
    }
}
