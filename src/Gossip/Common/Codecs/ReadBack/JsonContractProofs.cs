using System.Reflection;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Codecs;

/// <summary>Says what the JSON contract of a type proves about its values.</summary>
internal sealed class JsonContractProofs(CodecContracts codec)
{
    public RoundTripProof Examine(Type type)
    {
        // A dictionary needs no contract for its pairs.
        var layout = ValueLayout.Of(type);
        if (layout.IsPair || IsScalar(type))
        {
            return new(layout) { Open = OpenMembersOf(layout), IsFinal = true };
        }

        var treatment = codec.ConverterKindOf(type);
        if (treatment is not (ConverterKind.ByContract or ConverterKind.ByAttributes) || codec.ContractOf(type) is not { Options.ReferenceHandler: null } info)
        {
            return new(layout);
        }

        if (RunsNoCode(info, layout, treatment) && CarriesState(info, layout, treatment))
        {
            // A contract refuses a derived object.
            return new(layout) { Open = OpenMembersOf(layout), IsFinal = treatment == ConverterKind.ByContract || type.IsSealed };
        }

        return IsSimpleCollection(info, layout) ? new(layout) { HasOnlyItems = items => HasOnlyItems(items, type) } : new(layout);
    }

    private static bool RunsNoCode(JsonTypeInfo info, ValueLayout layout, ConverterKind treatment)
    {
        if (info is not { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null, OnDeserializing: null, OnDeserialized: null })
        {
            return false;
        }

        if (PayloadContracts.IsUnion(info) || layout.Secrets.HasOnlyOtherConverter)
        {
            return false;
        }

        return treatment == ConverterKind.ByAttributes ? AnnotatedType.IsReadWithoutCode(layout) : HasProvenConstructor(info, layout);
    }

    private static bool HasProvenConstructor(JsonTypeInfo info, ValueLayout layout)
    {
        if (info.ConstructorAttributeProvider is not ConstructorInfo constructor)
        {
            return layout.Type.IsValueType; // a structure needs none
        }

        var members = new ValueMember?[constructor.GetParameters().Length];
        foreach (var property in info.Properties)
        {
            if (property is { AssociatedParameter: { IsMemberInitializer: false } parameter, AttributeProvider: MemberInfo member })
            {
                members[parameter.Position] = layout.Find(member.Name);
            }
        }

        return ConstructorProof.OnlyStores(constructor, members);
    }

    /// <summary>Whether a contract has each member of the state, and no setter beside them.</summary>
    private static bool CarriesState(JsonTypeInfo info, ValueLayout layout, ConverterKind treatment)
    {
        if (layout is { IsEquatable: true, State: [] })
        {
            return false; // its fields cannot be seen
        }

        var carriers = Array.ConvertAll(layout.State, member => info.Properties.FirstOrDefault(property => Carries(property, member, treatment)));
        var others = info.Properties.Except(carriers).Where(static property => property!.Order != StoredContracts.OrderOfOtherName);
        return !carriers.Contains(null) && !others.Any(static property => property is { Get: not null, Set: not null });
    }

    private static bool Carries(JsonPropertyInfo property, ValueMember member, ConverterKind treatment)
    {
        if (!member.IsDirect || (property.AttributeProvider as MemberInfo)?.HasSameMetadataDefinitionAs(member.Info) != true)
        {
            return false;
        }

        var isRead = treatment == ConverterKind.ByContract
            ? PayloadContracts.IsRead(property)
            : member.Info is PropertyInfo { CanWrite: true } or FieldInfo { IsInitOnly: false };
        return isRead && IsWrittenAsItIs(property);
    }

    private static bool IsWrittenAsItIs(JsonPropertyInfo property) => property switch
    {
        not { Get: not null, CustomConverter: null, Options.DefaultIgnoreCondition: JsonIgnoreCondition.Never } => false,
        { ShouldSerialize: null } => true,
        _ => PayloadContracts.OmitsDefault(property, property.DeclaringType),
    };

    private static bool HasOnlyItems(object collection, Type declared) =>
        ValueLayout.Of(collection.GetType()).Members is [] && !Comparers.IsMoreThanItems(collection, declared);

    private bool IsSimpleCollection(JsonTypeInfo info, ValueLayout layout)
    {
        if (!layout.IsCollection || info.Kind == JsonTypeInfoKind.None)
        {
            return false;
        }

        if (!TypeOrigin.IsLibrary(layout.Type) && !layout.Type.IsArray)
        {
            return false;
        }

        // A reader would run the Equals of another key.
        var hasSimpleKeys = layout.Key is not { } key || IsScalar(key);
        return hasSimpleKeys && layout.Type.Name != typeof(ArraySegment<>).Name;
    }

    private bool IsScalar(Type type) => codec.ConverterKindOf(ValueLayout.WithoutNullable(type)) == ConverterKind.Scalar;

    private ValueMember[] OpenMembersOf(ValueLayout layout) => Array.FindAll(layout.State, member => !IsScalar(member.Type));
}
