using System.Reflection;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Codecs;

/// <summary>Says what the JSON contract of a type proves about its values.</summary>
internal sealed class ContractShapes(CodecContracts codec)
{
    public PlainShape Examine(Type type)
    {
        // A dictionary needs no contract for its pairs.
        var layout = ValueLayout.Of(type);
        if (type.Name == typeof(KeyValuePair<,>).Name || IsScalar(type))
        {
            return new(layout) { Open = OpenMembersOf(layout), IsFinal = true };
        }

        var treatment = codec.TreatmentOf(type);
        if (treatment is not (Treatment.ByContract or Treatment.ByAttributes) || codec.ContractOf(type) is not { Options.ReferenceHandler: null } info)
        {
            return new(layout);
        }

        if (!CarriesState(info, layout, treatment))
        {
            var isCollection =
                layout.IsCollection && info.Kind != JsonTypeInfoKind.None && UserCode.IsLibrary(type) && type.Name != typeof(ArraySegment<>).Name;
            return new(layout) { HasOnlyItems = isCollection ? items => HasOnlyItems(items, type) : null };
        }

        var isByContract = treatment == Treatment.ByContract;
        return new(layout)
        {
            Open = OpenMembersOf(layout),
            IsFinal = isByContract || type.IsSealed, // a contract refuses a derived object
            Constructor = TrialOf(info, skipsScalars: isByContract && codec.RestoresScalars),
        };
    }

    /// <summary>Whether a contract has each member of the state, and no setter or callback beside them.</summary>
    private static bool CarriesState(JsonTypeInfo info, ValueLayout layout, Treatment treatment)
    {
        var hasCode = info is not { PolymorphismOptions: null, OnDeserializing: null, OnDeserialized: null } || layout.Secrets.HasOnlyOtherConverter;
        var hidesFields = layout is { IsEquatable: true, State: [] };
        if (info.Kind != JsonTypeInfoKind.Object || PayloadContracts.IsUnion(info) || hasCode || hidesFields || HasChecksOrUnknownArguments(info))
        {
            return false;
        }

        var carriers = Array.ConvertAll(layout.State, member => info.Properties.FirstOrDefault(property => Carries(property, member, treatment)));
        var others = info.Properties.Where(property => !carriers.Contains(property) && property.Order != StoredContracts.OrderOfOtherName);
        return !carriers.Contains(null) && others.All(static property => property.Get is null || property.Set is null);
    }

    /// <summary>Whether a reader's call of the constructor can fail: it has a parameter without a member, or it refuses defaults.</summary>
    private static bool HasChecksOrUnknownArguments(JsonTypeInfo info)
    {
        if (info.ConstructorAttributeProvider is not ConstructorInfo constructor || constructor.GetParameters() is not [_, ..] parameters)
        {
            return false;
        }

        var known = info.Properties.Count(static property => property.AssociatedParameter is { IsMemberInitializer: false });
        return known < parameters.Length || ConstructorTrial.RefusesDefaults(constructor);
    }

    private static bool Carries(JsonPropertyInfo property, ValueMember member, Treatment treatment)
    {
        var isOfMember = member.IsDirect && property.AttributeProvider is MemberInfo info && info.HasSameMetadataDefinitionAs(member.Info);
        var isWritten = property is { Get: not null, CustomConverter: null, Options.DefaultIgnoreCondition: JsonIgnoreCondition.Never }
            && (property.ShouldSerialize is null || PayloadContracts.OmitsDefault(property, property.DeclaringType));
        var isRead = treatment == Treatment.ByContract
            ? PayloadContracts.IsRead(property)
            : member.Info is PropertyInfo { CanWrite: true } or FieldInfo { IsInitOnly: false };
        return isOfMember && isWritten && isRead;
    }

    private static bool HasOnlyItems(object collection, Type declared) =>
        ValueLayout.Of(collection.GetType()).Members is [] && !Comparers.IsMoreThanItems(collection, declared);

    private static ConstructorTrial? TrialOf(JsonTypeInfo info, bool skipsScalars)
    {
        var parameters = info.Properties.Where(static property => property.AssociatedParameter is { IsMemberInitializer: false })
            .OrderBy(static property => property.AssociatedParameter!.Position).ToList();
        var getters = parameters.ConvertAll(static property => property.Get ?? (static _ => null));
        var untried = getters.Where((_, index) => !(skipsScalars && ObjectProperty.IsScalar(parameters[index]))).ToArray();
        return untried is [] ? null : new(info.ConstructorAttributeProvider as ConstructorInfo, [.. getters], untried);
    }

    private bool IsScalar(Type type) => codec.TreatmentOf(Nullable.GetUnderlyingType(type) ?? type) == Treatment.Scalar;

    private ValueMember[] OpenMembersOf(ValueLayout layout) => Array.FindAll(layout.State, member => !IsScalar(member.Type));
}
