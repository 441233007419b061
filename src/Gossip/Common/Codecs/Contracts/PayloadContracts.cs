using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Codecs;

/// <summary>
/// Completes JSON contracts (<see cref="JsonTypeInfo"/>) so that objects lose no data in transit. By default, a contract omits public fields, including those
/// of tuples and vectors. It also writes properties that the receiver cannot set, and silently writes a derived object as its base type.
/// </summary>
internal static class PayloadContracts
{
    public const string NeedsReflection =
        "The members of the type are found by reflection. In a one-file script, add the line '#:property PublishAot=false'. "
        + "With trimming or native AOT, call Register(number, JsonTypeInfo<T>) for the type.";

    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> CompletedOptions = [];
    private static JsonSerializerOptions? _reflected;

    /// <summary>Creates the contract of a type by reflection.</summary>
    /// <remarks>
    /// A one-file script turns JSON's reflection off, because it would be published as native AOT. But <c>dotnet run</c> trims nothing, and only that command
    /// sets the path of the script.
    /// </remarks>
    [RequiresUnreferencedCode(NeedsReflection)]
    [RequiresDynamicCode(NeedsReflection)]
    public static JsonTypeInfo<T> Reflect<T>()
    {
        var isScript = AppContext.GetData("EntryPointFilePath") is not null;
        if (!JsonSerializer.IsReflectionEnabledByDefault && !isScript)
        {
            throw new NotSupportedException(NeedsReflection);
        }

        _reflected ??= new(JsonSerializerDefaults.Web) { TypeInfoResolver = new DefaultJsonTypeInfoResolver(), InferClosedTypePolymorphism = true };
        return Complete(_reflected).GetTypeInfo<T>();
    }

    /// <summary>
    /// Gets the contract of a type that is not registered. Returns null without reflection, which is enough for simple types such as numbers.
    /// </summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Trimming turns IsReflectionEnabledByDefault off.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Native AOT turns IsReflectionEnabledByDefault off.")]
    public static JsonTypeInfo<T>? ForUnregistered<T>()
    {
        try
        {
            return JsonSerializer.IsReflectionEnabledByDefault ? Reflect<T>() : null;
        }
        catch (Exception e) when (e is NotSupportedException or InvalidOperationException)
        {
            throw new PayloadException($"{typeof(T)} cannot be encoded. {e.Message}", e);
        }
    }

    /// <summary>Lets each contract be created again.</summary>
    public static void Clear() => CompletedOptions.Clear();

    /// <summary>Gets the completed form of a contract. Returns the same object if there is nothing to complete.</summary>
    public static JsonTypeInfo<T> Complete<T>(JsonTypeInfo<T> contract)
    {
        var complete = Complete(contract.Options);
        return ReferenceEquals(complete, contract.Options) ? contract : complete.GetTypeInfo<T>();
    }

    /// <summary>Gets options that create completed contracts for the same types.</summary>
    public static JsonSerializerOptions Complete(JsonSerializerOptions options) => CompletedOptions.GetValue(options, CreateCompletedOptions);

    /// <summary>Throws if an object's type is derived from its declared type, because only the declared type's members would be written.</summary>
    public static void ThrowIfDerived(Type declared, object value)
    {
        if (value.GetType() != declared)
        {
            ThrowDerived(declared, value.GetType());
        }
    }

    /// <summary>Makes options read-only, and counts them as completed.</summary>
    public static JsonSerializerOptions Seal(JsonSerializerOptions options)
    {
        options.MakeReadOnly();
        CompletedOptions.TryAdd(options, options);
        return options;
    }

    /// <summary>Whether a type is a union of C# or F#. The contract of the latter has no members.</summary>
    public static bool IsUnion(JsonTypeInfo info) =>
        info.Kind == JsonTypeInfoKind.Union || info.Converter.GetType().Name.StartsWith("FSharpUnion", StringComparison.Ordinal);

    public static bool IsRead(JsonPropertyInfo property) => property is { Set: not null } or { AssociatedParameter: not null };

    /// <summary>Whether an attribute leaves a property out while it has the default of its type.</summary>
    public static bool OmitsDefault(JsonPropertyInfo property, Type owner) =>
        ((property.AttributeProvider as MemberInfo)?.GetCustomAttribute<JsonIgnoreAttribute>() ?? owner.GetCustomAttribute<JsonIgnoreAttribute>())
            ?.Condition is JsonIgnoreCondition.WhenWritingDefault or JsonIgnoreCondition.WhenWritingNull;

    private static JsonSerializerOptions CreateCompletedOptions(JsonSerializerOptions options)
    {
        if (options.TypeInfoResolver is not { } resolver)
        {
            return options; // the user created the contract by hand, so it stays as it is
        }

        // The converters are added after the user's, which take precedence.
        var plain = new JsonSerializerOptions(options) { IncludeFields = true, TypeInfoResolver = resolver.WithAddedModifier(Complete) };
        plain.Converters.Add(new GossipJsonConverter());
        var complete = new JsonSerializerOptions(plain);
        complete.Converters.Add(new UnionConverter(Seal(plain)));
        return Seal(complete);
    }

    private static void Complete(JsonTypeInfo info)
    {
        if (info.Kind == JsonTypeInfoKind.Union)
        {
            info.NumberHandling ??= JsonNumberHandling.Strict; // the web's defaults read numbers from strings, so each string would also fit a number's case
        }

        if (info.Kind != JsonTypeInfoKind.Object || IsUnion(info))
        {
            return;
        }

        if (info.Type.IsSealed)
        {
            info.PolymorphismOptions = null; // a case of a union may have [JsonDerivedType] for its name, which JSON refuses on a sealed class
        }

        var layout = ValueLayout.Of(info.Type);
        foreach (var property in info.Properties.Where(static property => property.Get is not null))
        {
            var member = property.AttributeProvider as MemberInfo;
            property.Set ??= FindSetter(member);
            if (IsKeptFromOrleans(layout, member) || SerializerAttributes.IsWithheld(member) || ValueMember.IsLock(property.PropertyType))
            {
                (property.Get, property.IsRequired) = (null, false); // it is still read, because earlier values may have it
            }
            else
            {
                KeepDefaultOverInitializer(info, property);
            }
        }

        if (info is { Type.IsSealed: false, PolymorphismOptions: null })
        {
            var declared = info.Type;
            info.OnSerializing = (Action<object>)(value => ThrowIfDerived(declared, value)) + info.OnSerializing;
        }
    }

    private static bool IsKeptFromOrleans(ValueLayout layout, MemberInfo? member) =>
        layout.IsOrleans && layout.Find(member?.Name) is { IsNonSerialized: true, HasId: false };

    /// <summary>A default is left out only if the reader starts with it too.</summary>
    private static void KeepDefaultOverInitializer(JsonTypeInfo info, JsonPropertyInfo property)
    {
        if (property.ShouldSerialize is not { } isWritten || !OmitsDefault(property, info.Type))
        {
            return;
        }

        var startsAsDefault = (property.AssociatedParameter, info.CreateObject) switch
        {
            ({ IsMemberInitializer: false } parameter, _) => ValueLayout.IsDefault(parameter.DefaultValue),
            (_, { } create) => !isWritten(create(), property.Get!(create())),
            _ => false,
        };
        if (!startsAsDefault)
        {
            property.ShouldSerialize = null;
        }
    }

    /// <summary>
    /// Gets a setter for a property whose setter is private or missing, and for a read-only field. Returns null for a computed property.
    /// </summary>
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "Fields that were removed by trimming are not set.")]
    private static Action<object, object?>? FindSetter(ICustomAttributeProvider? member) => member switch
    {
        PropertyInfo { SetMethod: not null } property => property.SetValue,
        PropertyInfo property when property.DeclaringType?.GetField($"<{property.Name}>k__BackingField", ValueLayout.Declared) is { } field => field.SetValue,
        FieldInfo field => field.SetValue,
        _ => null,
    };

    [DoesNotReturn]
    private static void ThrowDerived(Type declared, Type actual)
    {
        var edit = actual.Assembly.IsDynamic
            ? $"Copy this proxy into a plain {declared.Name}."
            : $"Add [JsonDerivedType(typeof({actual.Name}), \"{actual.Name}\")] to {declared.Name}, or declare the object as {actual.Name}.";
        throw new PayloadException(
            SerializationHints.For(declared, root: null, $"{actual} is sent as its base type {declared}, and would lose its other members.", edit));
    }
}
