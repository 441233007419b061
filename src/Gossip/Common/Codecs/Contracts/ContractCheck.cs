using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Codecs;

/// <summary>
/// Refuses a type of which no reader can create a value, before its first use. What a single value would lose is left to <see cref="RoundTripValidator"/>.
/// </summary>
internal sealed class ContractCheck
{
    private static readonly Type[] StackTypes =
        [typeof(Stack), typeof(Stack<>), typeof(ConcurrentStack<>), typeof(ImmutableStack<>), typeof(IImmutableStack<>)];

    private static readonly Type[] ProcessLocalTypes = [typeof(MemberInfo), typeof(Delegate), typeof(nint), typeof(nuint)];

    private readonly CodecContracts _codec;
    private readonly Type _root;

    public ContractCheck(CodecContracts codec, Type root)
    {
        (_codec, _root) = (codec, root);
        Check(root, member: null);
    }

    /// <summary>Why the type, or one within it, cannot be read. Null if all can.</summary>
    public string? Refusal { get; private set; }

    /// <summary>The checked type, and the types within it.</summary>
    public HashSet<Type> Types { get; } = [];

    /// <summary>The contracts of those that are written member by member.</summary>
    public List<JsonTypeInfo> Objects { get; } = [];

    /// <summary>Whether a closed type names its derived types only by their short names.</summary>
    public bool InfersDerivedTypes => Objects.Where(static info => info.PolymorphismOptions is not null).Any(static info => !HasJsonAttribute(info.Type));

    private static bool HasJsonAttribute(Type type) => type.CustomAttributes.Any(static found => found.AttributeType.IsSubclassOf(typeof(JsonAttribute)));

    private static bool IsProcessLocal(Type type) => Array.Exists(ProcessLocalTypes, type.IsAssignableTo);

    private static bool IsStack(Type type) => StackTypes.Contains(type.IsGenericType ? type.GetGenericTypeDefinition() : type);

    private static bool HasConstructor(JsonTypeInfo info) => info switch
    {
        { CreateObject: not null } or { ConstructorAttributeProvider: not null } or { Type.IsValueType: true } => true,
        _ => info.Properties.Any(static property => property.AssociatedParameter is not null),
    };

    private void Check(Type type, string? member)
    {
        type = ValueLayout.WithoutNullable(type);
        var needsCheck = Refusal is null && Types.Add(type);
        if (!needsCheck || FindContract(type, member) is not { } info)
        {
            return;
        }

        if (Validate(info) is { } reason)
        {
            Refuse(type, member, reason);
        }

        if (info.Kind == JsonTypeInfoKind.Object)
        {
            Objects.Add(info);
        }

        var derived = info.PolymorphismOptions?.DerivedTypes.Select(static each => each.DerivedType) ?? [];
        foreach (var part in derived.Append(info.KeyType).Append(info.ElementType).OfType<Type>())
        {
            Check(part, member ?? type.Name);
        }

        if (!type.IsAbstract)
        {
            CheckProperties(info);
        }
    }

    private void CheckProperties(JsonTypeInfo info)
    {
        foreach (var property in info.Properties.Where(static property => property.Get is not null).Where(PayloadContracts.IsRead))
        {
            var name = (property.AttributeProvider as MemberInfo)?.Name ?? property.Name;
            Check(property.PropertyType, $"{TypeNames.InSource(info.Type)}.{name}");
        }
    }

    private JsonTypeInfo? FindContract(Type type, string? member)
    {
        try
        {
            if (_codec.ConverterKindOf(type) != ConverterKind.ByContract)
            {
                return null;
            }

            var info = _codec.ContractOf(type);
            if (info.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary)
            {
                _codec.ReadEmpty(info);
            }

            return PayloadContracts.IsUnion(info) ? null : info;
        }
        catch (Exception e) when (e is PayloadException or NotSupportedException or InvalidOperationException)
        {
            Refuse(type, member, SerializationHints.For(type, _root, e.Message, edit: null));
            return null;
        }
    }

    private string? Validate(JsonTypeInfo info) => info switch
    {
        _ when IsProcessLocal(info.Type) => "it is meaningful only in this process. Send its name or its value instead.",
        _ when IsStack(info.Type) => "a stack arrives in reverse order. Send a list.",
        { Kind: not JsonTypeInfoKind.Object } => null,
        _ when info.PolymorphismOptions?.DerivedTypes.FirstOrDefault(static each => each.TypeDiscriminator is null).DerivedType is { Name: var name } =>
            $"[JsonDerivedType(typeof({name}))] has no type discriminator. Add one: [JsonDerivedType(typeof({name}), \"{name}\")].",
        { Type.IsAbstract: true, PolymorphismOptions: null } => SerializationHints.For(
            info.Type, _root, "it is abstract, so the receiver cannot create it.", "Make it closed, or list its derived types with [JsonDerivedType]."),
        { Type.IsAbstract: false } when !HasConstructor(info) => SerializationHints.For(
            info.Type, _root, "it has no constructor that the receiver can call.", "Make a constructor public, or mark one with [JsonConstructor]."),
        _ => null,
    };

    private void Refuse(Type type, string? member, string reason) =>
        Refusal = member is null ? $"{type} cannot be a message: {reason}" : $"{member} cannot be sent because it uses the type {type}: {reason}";
}
