using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Codecs;

/// <summary>
/// Refuses a type of which no reader can create a value, before its first use. What a single value would lose is left to <see cref="ReadBack"/>.
/// </summary>
internal sealed class ContractCheck
{
    private static readonly Type[] StackTypes =
        [typeof(Stack), typeof(Stack<>), typeof(ConcurrentStack<>), typeof(ImmutableStack<>), typeof(IImmutableStack<>)];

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
    public bool InfersDerivedTypes => Objects.Exists(
        static info =>
            info.PolymorphismOptions is not null && !info.Type.CustomAttributes.Any(static found => found.AttributeType.IsSubclassOf(typeof(JsonAttribute))));

    private static bool IsProcessLocal(Type type) =>
        type.IsAssignableTo(typeof(MemberInfo)) || type.IsAssignableTo(typeof(Delegate)) || type == typeof(nint) || type == typeof(nuint);

    private static bool HasConstructor(JsonTypeInfo info) => info.CreateObject is not null || info.ConstructorAttributeProvider is not null
        || info.Type.IsValueType || info.Properties.Any(static property => property.AssociatedParameter is not null);

    private void Check(Type type, string? member)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (Refusal is not null || !Types.Add(type) || FindContract(type, member) is not { } info)
        {
            return;
        }

        Refuse(type, member, FindObstacle(info));
        Objects.AddRange(info.Kind == JsonTypeInfoKind.Object ? [info] : []);
        var derived = info.PolymorphismOptions?.DerivedTypes.Select(static each => each.DerivedType) ?? [];
        foreach (var part in derived.Append(info.KeyType).Append(info.ElementType).OfType<Type>())
        {
            Check(part, member ?? type.Name);
        }

        foreach (var property in info.Properties.Where(property => !type.IsAbstract && property.Get is not null && PayloadContracts.IsRead(property)))
        {
            Check(property.PropertyType, $"{TypeNames.InSource(type)}.{(property.AttributeProvider as MemberInfo)?.Name ?? property.Name}");
        }
    }

    private JsonTypeInfo? FindContract(Type type, string? member)
    {
        try
        {
            var info = _codec.TreatmentOf(type) == Treatment.ByContract ? _codec.ContractOf(type) : null;
            if (info?.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary)
            {
                _codec.ReadEmpty(info);
            }

            return info is null || PayloadContracts.IsUnion(info) ? null : info;
        }
        catch (Exception e) when (e is PayloadException or NotSupportedException or InvalidOperationException)
        {
            Refuse(type, member, Remedies.For(type, _root, e.Message, edit: null));
            return null;
        }
    }

    private string? FindObstacle(JsonTypeInfo info) => info switch
    {
        _ when IsProcessLocal(info.Type) => "it is meaningful only in this process. Send its name or its value instead.",
        _ when StackTypes.Contains(info.Type.IsGenericType ? info.Type.GetGenericTypeDefinition() : info.Type) =>
            "a stack arrives in reverse order. Send a list.",
        { Kind: not JsonTypeInfoKind.Object } => null,
        _ when info.PolymorphismOptions?.DerivedTypes.FirstOrDefault(static each => each.TypeDiscriminator is null).DerivedType is { Name: var name } =>
            $"[JsonDerivedType(typeof({name}))] has no type discriminator. Add one: [JsonDerivedType(typeof({name}), \"{name}\")].",
        { Type.IsAbstract: true, PolymorphismOptions: null } => Remedies.For(
            info.Type, _root, "it is abstract, so the receiver cannot create it.", "Make it closed, or list its derived types with [JsonDerivedType]."),
        { Type.IsAbstract: false } when !HasConstructor(info) => Remedies.For(
            info.Type, _root, "it has no constructor that the receiver can call.", "Make a constructor public, or mark one with [JsonConstructor]."),
        _ => null,
    };

    private void Refuse(Type type, string? member, string? reason) => Refusal ??= reason is null
        ? null
        : $"{(member is null ? $"{type} cannot be a message" : $"{member} cannot be sent because it uses the type {type}")}: {reason}";
}
