using System.Collections;
using Gossip.Codecs;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;

namespace Orleans.Clustering.Gossip;

/// <summary>Says what Newtonsoft.Json's contract of a type proves about its values. In doubt it proves nothing, and they are read back.</summary>
internal sealed class StateShapes(StateContracts contracts, ISerializationBinder binder)
{
    private static readonly Type[] KeyTypes = [typeof(string), typeof(int), typeof(long), typeof(Guid)];

    private static readonly Type[] ScalarTypes =
    [
        .. KeyTypes, typeof(bool), typeof(byte), typeof(short), typeof(uint), typeof(float), typeof(double), typeof(decimal), typeof(DateTime),
        typeof(DateTimeOffset), typeof(TimeSpan), typeof(DateOnly), typeof(byte[]),
    ];

    public PlainShape Examine(Type type)
    {
        var layout = ValueLayout.Of(type);
        if (IsScalar(type) || type.Name == typeof(KeyValuePair<,>).Name)
        {
            return new(layout) { Open = OpenMembersOf(layout), IsFinal = true };
        }

        if (contracts.IsConverted(type) || !CanBeNamed(type))
        {
            return new(layout);
        }

        return contracts.ResolveContract(type) switch
        {
            JsonObjectContract contract when CarriesState(contract, layout) =>
                new(layout) { Open = OpenMembersOf(layout), IsFinal = type.IsSealed, Constructor = TrialOf(contract) },
            _ when IsSimpleCollection(type) => new(layout) { HasOnlyItems = collection => HasOnlyItems(collection, type) },
            _ => new(layout),
        };
    }

    private static bool IsScalar(Type type) => (Nullable.GetUnderlyingType(type) ?? type) is var plain && (plain.IsEnum || ScalarTypes.Contains(plain));

    private static ValueMember[] OpenMembersOf(ValueLayout layout) => Array.FindAll(layout.StateForGrains, static member => !IsScalar(member.Type));

    private static bool IsSimpleCollection(Type type)
    {
        var definition = type.IsGenericType ? type.GetGenericTypeDefinition() : null;
        var isSimpleMap = definition == typeof(Dictionary<,>) && KeyTypes.Contains(type.GenericTypeArguments[0]);
        return type.IsSZArray || definition == typeof(List<>) || definition == typeof(HashSet<>) || isSimpleMap;
    }

    /// <summary>A reader takes a key that begins with a dollar sign for one of its own.</summary>
    private static bool HasOnlyItems(object collection, Type declared) => collection.GetType() == declared && Comparers.OwnOf(collection) is null
        && !(collection is IDictionary { Keys: IEnumerable<string> keys } && keys.Any(static key => key.StartsWith('$')));

    /// <summary>Whether each member of the state is written and set as it is, and no other code of the application runs in a reader.</summary>
    private static bool CarriesState(JsonObjectContract contract, ValueLayout layout)
    {
        var hasCode = contract is not { OnDeserializingCallbacks.Count: 0, OnDeserializedCallbacks.Count: 0, ExtensionDataGetter: null, OverrideCreator: null };
        var properties = contract.Properties.Where(static property => !property.Ignored).ToList();
        var carriers = Array.ConvertAll(layout.StateForGrains, member => properties.Find(property => Carries(property, member)));
        var others = properties.Except(carriers).OfType<JsonProperty>();
        var canBeCreated = contract.DefaultCreator is not null || contract.CreatorParameters.Count > 0;
        return !hasCode && canBeCreated && !UserCode.IsLibrary(layout.Type) && contract.ItemRequired is null && !carriers.Contains(null)
            && others.All(static property => !property.Writable && IsScalar(property.PropertyType!));
    }

    private static bool Carries(JsonProperty property, ValueMember member) =>
        (member.IsDirect || member.Info == member.Field) && property.UnderlyingName == member.Info.Name && property.DeclaringType == member.Info.DeclaringType
        && property is { Readable: true, Writable: true, Required: Required.Default, ValueProvider: MemberAccess { HasUnstoredParts: false } access }
        && (property.DefaultValueHandling == DefaultValueHandling.Include || access.OmitsInitialDefault)
        && property is { Converter: null, ItemConverter: null, ShouldSerialize: null, GetIsSpecified: null, TypeNameHandling: null, IsReference: null };

    private static ConstructorTrial? TrialOf(JsonObjectContract contract)
    {
        if (contract.DefaultCreator is not null && !contract.DefaultCreatorNonPublic)
        {
            return null;
        }

        var properties = contract.CreatorParameters.Select(parameter => contract.Properties.GetClosestMatchProperty(parameter.PropertyName!)).ToList();
        var getters =
            properties.ConvertAll<Func<object, object?>>(static property => value => property is null ? value : property.ValueProvider!.GetValue(value));
        var constructor = !properties.Contains(null) && contract.UnderlyingType.GetConstructors() is [var only] ? only : null;
        return getters is [] ? null : new(constructor, [.. getters], [.. getters]);
    }

    /// <summary>Orleans reads only the types that it allows.</summary>
    private bool CanBeNamed(Type type)
    {
        if (type.IsArray || type.IsConstructedGenericType)
        {
            return CanBeNamed(type.GetElementType() ?? type.GetGenericTypeDefinition()) && Array.TrueForAll(type.GenericTypeArguments, CanBeNamed);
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
