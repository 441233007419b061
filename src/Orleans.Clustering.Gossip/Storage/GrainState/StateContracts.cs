using System.Reflection;
using Gossip.Codecs;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using Newtonsoft.Json.Serialization;

namespace Orleans.Clustering.Gossip;

/// <summary>Makes Newtonsoft.Json write defaults and private members with an <c>[Id]</c>, and restore each member in place of its initializer.</summary>
/// <param name="silo">The silo's settings.</param>
/// <param name="isForReading">A reader gets other objects from a member than a writer does.</param>
internal sealed class StateContracts(JsonSerializerSettings silo, bool isForReading) : DefaultContractResolver
{
    /// <summary>Whether a reader runs the methods with <c>[OnDeserialized]</c>, by which a class changes what was stored on purpose.</summary>
    public bool RunsCallbacks { get; init; } = true;

    /// <summary>Whether a converter or a setting of the application decides how a type is written.</summary>
    public bool IsConverted(Type type)
    {
        if (HasConverter(type) || ResolveContract(type) is JsonStringContract or JsonISerializableContract)
        {
            return true;
        }

        var isTime = type == typeof(DateTime) || type == typeof(DateTimeOffset);
        return isTime && TimeSettingsOf(silo) != TimeSettingsOf(new());

        static (DateTimeZoneHandling, DateFormatHandling, string) TimeSettingsOf(JsonSerializerSettings settings) =>
            (settings.DateTimeZoneHandling, settings.DateFormatHandling, settings.DateFormatString);
    }

    protected override JsonContract CreateContract(Type objectType)
    {
        // A reader that meets a converter no longer reads a number as its declared type.
        var contract = base.CreateContract(objectType);
        if (isForReading)
        {
            ArrangeCallbacks(contract);
            return contract;
        }

        if (LosslessJsonConverter.Typed.CanConvert(objectType) && !HasConverter(objectType))
        {
            contract.Converter = LosslessJsonConverter.Typed;
        }

        if (contract is JsonDictionaryContract { DefaultCreator: null })
        {
            contract.IsReference = false; // a reader refuses the id of a dictionary that it creates from its items
        }

        if (contract is JsonArrayContract array && array.CollectionItemType == typeof(object))
        {
            array.ItemConverter ??= LosslessJsonConverter.Untyped;
        }
        else if (contract is JsonDictionaryContract map && map.DictionaryValueType == typeof(object))
        {
            map.ItemConverter ??= LosslessJsonConverter.Untyped;
        }

        return contract;
    }

    /// <summary>
    /// A reader that skips a member also skips the first mention of each object in it. So queries follow the stored members, and hidden members, which the
    /// unchanged settings skip, come last.
    /// </summary>
    protected override List<MemberInfo> GetSerializableMembers(Type objectType)
    {
        var members = base.GetSerializableMembers(objectType);
        var layout = ValueLayout.Of(objectType);
        var guardsField = members.Exists(member => MayGuardAnyField(member, layout));
        var hidden = layout.State
            .Where(static member => member is { HasId: true, IsHidden: true })
            .Where(member => !guardsField && SerializerAttributes.OtherConverter(member.Property) is null);
        var ordered = members.OrderBy(MayBeQuery).Concat(hidden.Select(static member => member.Info));
        return [.. ordered.DistinctBy(static member => (member.Name, member.DeclaringType))];
    }

    protected override IList<JsonProperty> CreateProperties(Type type, MemberSerialization memberSerialization)
    {
        var properties = base.CreateProperties(type, memberSerialization);
        var initial = TypeOrigin.IsLibrary(type) ? null : InitializerInspector.TryCreate(type);
        foreach (var property in properties)
        {
            if (property.ValueProvider is StateValueProvider { CanSet: true } access)
            {
                FollowInitializer(property, access, initial);
            }
        }

        return properties;
    }

    protected override JsonProperty CreateProperty(MemberInfo member, MemberSerialization memberSerialization)
    {
        var property = base.CreateProperty(member, memberSerialization);
        var (owner, type) = (ValueLayout.Of(member.DeclaringType!), property.PropertyType!);
        property.Ignored |= type == typeof(CancellationToken); // its reader would create a handle of the system, and crash when that is closed
        if (property.Ignored || owner.IsEquatable || ValueMember.BelongsToProcess(type))
        {
            return property;
        }

        var backing = owner.Find(member.Name);
        var access = new StateValueProvider(property, member, backing, isForReading);
        var writesDefault = WritesDefault(property, type);
        property.Readable |= backing is { HasId: true };
        property.Writable = access.CanSet;
        property.ValueProvider = access;
        property.ObjectCreationHandling = access.KeepsInitializer ? ObjectCreationHandling.Auto : ObjectCreationHandling.Replace;
        if (type == typeof(object) && !isForReading)
        {
            property.Converter ??= LosslessJsonConverter.Untyped;
        }

        if (access.CanSet)
        {
            (property.NullValueHandling, property.DefaultValueHandling) =
                writesDefault ? (NullValueHandling.Include, DefaultValueHandling.Include) : (NullValueHandling.Ignore, DefaultValueHandling.Ignore);
        }

        return property;
    }

    private static bool MayBeQuery(MemberInfo member) =>
        member is PropertyInfo { CanWrite: false, PropertyType.Name: "IEnumerable`1" or "IOrderedEnumerable`1" } property && !ValueMember.IsAutomatic(property);

    /// <summary>A property that encrypts or withholds its value, and has no field of its name, may keep that in any of the fields.</summary>
    private static bool MayGuardAnyField(MemberInfo member, ValueLayout layout)
    {
        if (member is not PropertyInfo { CanWrite: true } || layout.Find(member.Name) is not null)
        {
            return false;
        }

        return SerializerAttributes.IsWithheld(member) || SerializerAttributes.MayHide(SerializerAttributes.OtherConverter(member));
    }

    private static bool IsStructure(Type type)
    {
        if (!type.IsValueType || ValueLayout.IsScalar(type))
        {
            return false;
        }

        return Nullable.GetUnderlyingType(type) is null;
    }

    /// <param name="property">The member.</param>
    /// <param name="access">Its access.</param>
    /// <param name="owner">A new object of its class, or null if that needs arguments.</param>
    private static void FollowInitializer(JsonProperty property, StateValueProvider access, object? owner)
    {
        var backing = owner is null ? null : access.Backing;
        var initial = backing?.Get(owner!);
        if (IsStructure(property.PropertyType!) && ValueLayout.IsDefault(initial))
        {
            // A structure that was never set may be no valid value, or of a type that Orleans does not allow.
            access.OmitsInitialDefault = backing is not null && property.DefaultValueHandling == DefaultValueHandling.Include;
            property.DefaultValueHandling = DefaultValueHandling.Ignore;
        }
        else if (owner is not null && InitializerInspector.HasUnstoredParts(owner, initial))
        {
            access.HasUnstoredParts = true;
            property.ObjectCreationHandling = ObjectCreationHandling.Auto;
        }
    }

    private void ArrangeCallbacks(JsonContract contract)
    {
        if (!RunsCallbacks)
        {
            contract.OnDeserializedCallbacks.Clear();
        }

        var settable = (contract as JsonObjectContract)?.Properties.Select(static property => property.ValueProvider).OfType<StateValueProvider>()
            .Where(static access => access.CanSet).ToLookup(static access => IsPlain(access.Backing));
        if (settable?.Count == 2)
        {
            var values = new StoredValueRestorer();
            foreach (var access in settable[true])
            {
                access.StoredValueRestorer = values;
            }

            contract.OnDeserializedCallbacks.Insert(0, (target, _) => values.Restore(target));
        }

        static bool IsPlain(ValueMember? member) => member switch
        {
            { Property: { } property } => ValueMember.IsAutomatic(property),
            _ => member is not null,
        };
    }

    /// <summary>Converters, as Orleans' for a grain reference, cannot read null. The default of a structure may be no valid value.</summary>
    private bool WritesDefault(JsonProperty property, Type type)
    {
        var isConverted = property.Converter is not null || HasConverter(ValueLayout.WithoutNullable(type)) || type.IsAssignableTo(typeof(JToken));
        return ValueLayout.Of(type) switch
        {
            _ when property.Required == Required.DisallowNull => false,
            { IsOpaque: true, IsCollection: true } => false,
            { Type: { IsPrimitive: true } or { IsEnum: true } } => true,
            _ => !isConverted,
        };
    }

    private bool HasConverter(Type type) => ResolveContractConverter(type) is not null || silo.Converters.Any(converter => converter.CanConvert(type));
}
