using System.Collections;
using System.Reflection;
using Gossip.Codecs;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;

namespace Orleans.Clustering.Gossip;

/// <summary>Says what Newtonsoft.Json's contract of a type proves about its values. In doubt it proves nothing, and they are read back.</summary>
internal sealed class StateContractProofs(StateContracts contracts, ISerializationBinder binder)
{
    private static readonly Type[] KeyTypes = [typeof(string), typeof(int), typeof(long), typeof(Guid)];

    private static readonly Type[] ScalarTypes =
    [
        .. KeyTypes, typeof(bool), typeof(byte), typeof(short), typeof(uint), typeof(float), typeof(double), typeof(decimal), typeof(DateTime),
        typeof(DateTimeOffset), typeof(TimeSpan), typeof(DateOnly), typeof(byte[]),
    ];

    public RoundTripProof Examine(Type type)
    {
        var layout = ValueLayout.Of(type);
        if (layout.IsPair || IsScalar(type))
        {
            return new(layout) { Open = OpenMembersOf(layout), IsFinal = true };
        }

        if (contracts.IsConverted(type) || !CanBeNamed(type))
        {
            return new(layout);
        }

        return contracts.ResolveContract(type) switch
        {
            JsonObjectContract contract when RunsNoCode(contract, layout) && CarriesState(contract, layout) =>
                new(layout) { Open = OpenMembersOf(layout), IsFinal = type.IsSealed },
            _ when IsSimpleCollection(type) => new(layout) { HasOnlyItems = collection => HasOnlyItems(collection, type) },
            _ => new(layout),
        };
    }

    private static bool IsScalar(Type type)
    {
        var plain = ValueLayout.WithoutNullable(type);
        return plain.IsEnum || ScalarTypes.Contains(plain);
    }

    private static ValueMember[] OpenMembersOf(ValueLayout layout) => Array.FindAll(layout.StateForGrains, static member => !IsScalar(member.Type));

    /// <summary>A reader would run the <c>Equals</c> of another key.</summary>
    private static bool IsSimpleCollection(Type type) => type switch
    {
        { IsSZArray: true } => true,
        { Namespace: not "System.Collections.Generic" } => false,
        { Name: "List`1" } => true,
        { Name: "HashSet`1", GenericTypeArguments: [var item] } => IsScalar(item),
        { Name: "Dictionary`2", GenericTypeArguments: [var key, _] } => KeyTypes.Contains(key),
        _ => false,
    };

    private static bool HasOnlyItems(object collection, Type declared)
    {
        if (collection.GetType() != declared || Comparers.OwnOf(collection) is not null)
        {
            return false;
        }

        // A reader takes a key that begins with a dollar sign for one of its own.
        return collection is not IDictionary { Keys: IEnumerable<string> keys } || !keys.Any(static key => key.StartsWith('$'));
    }

    private static bool RunsNoCode(JsonObjectContract contract, ValueLayout layout)
    {
        if (contract is not { OnDeserializingCallbacks: [], OnDeserializedCallbacks: [], ExtensionDataGetter: null, OverrideCreator: null, ItemRequired: null })
        {
            return false;
        }

        return !TypeOrigin.IsLibrary(layout.Type) && HasProvenConstructor(contract, layout);
    }

    /// <summary>Of a private constructor without parameters and a public one with some, the silo's settings choose. So each must be proven.</summary>
    private static bool HasProvenConstructor(JsonObjectContract contract, ValueLayout layout)
    {
        if (layout.Type.GetConstructor(ValueLayout.Declared, []) is { } parameterless && !ConstructorProof.OnlyStores(parameterless, []))
        {
            return false;
        }

        if (contract is { DefaultCreator: not null, DefaultCreatorNonPublic: false } or { DefaultCreator: not null, CreatorParameters: [] })
        {
            return true;
        }

        var members = contract.CreatorParameters.Select(parameter => contract.Properties.GetClosestMatchProperty(parameter.PropertyName!)?.UnderlyingName);
        return layout.Type.GetConstructors() is [ConstructorInfo only] && ConstructorProof.OnlyStores(only, [.. members.Select(layout.Find)]);
    }

    /// <summary>Whether each member of the state is written and set as it is, and a reader skips each other property.</summary>
    private static bool CarriesState(JsonObjectContract contract, ValueLayout layout)
    {
        var properties = contract.Properties.Where(static property => !property.Ignored).ToList();
        var carriers = Array.ConvertAll(layout.StateForGrains, member => properties.Find(property => IsOf(property, member) && IsKeptAsItIs(property)));
        return !carriers.Contains(null) && properties.Except(carriers).OfType<JsonProperty>().All(IsSkipped);
    }

    /// <summary>A reader calls the getter of a property that has a converter, or that is written as an object, as bytes are.</summary>
    private static bool IsSkipped(JsonProperty property) =>
        property is { Writable: false, Converter: null, PropertyType: { IsArray: false } type } && IsScalar(type);

    private static bool IsOf(JsonProperty property, ValueMember member)
    {
        var hasNoAccessors = member is { IsDirect: true } or { Info: FieldInfo };
        return hasNoAccessors && (property.UnderlyingName, property.DeclaringType) == (member.Info.Name, member.Info.DeclaringType);
    }

    private static bool IsKeptAsItIs(JsonProperty property) => property switch
    {
        not { Readable: true, Writable: true, Required: Required.Default, ValueProvider: StateValueProvider { HasUnstoredParts: false } } => false,
        not { Converter: null, ItemConverter: null, ShouldSerialize: null, GetIsSpecified: null, TypeNameHandling: null, IsReference: null } => false,
        _ => property is { DefaultValueHandling: DefaultValueHandling.Include } or { ValueProvider: StateValueProvider { OmitsInitialDefault: true } },
    };

    /// <summary>Orleans reads only the types that it allows.</summary>
    private bool CanBeNamed(Type type)
    {
        if (type.IsArray)
        {
            return CanBeNamed(type.GetElementType()!);
        }

        if (type.IsConstructedGenericType)
        {
            return type.GenericTypeArguments.Prepend(type.GetGenericTypeDefinition()).All(CanBeNamed);
        }

        try
        {
            binder.BindToName(type, out var assembly, out var name);
            return binder.BindToType(assembly, name!) == type;
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
