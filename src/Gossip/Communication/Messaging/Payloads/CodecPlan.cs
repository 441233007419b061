using System.Reflection;
using System.Text.Json.Serialization.Metadata;
using Gossip.Codecs;

namespace Gossip.Messaging;

/// <summary>What a codec can do with a type. A check walks all members, which is too slow for each value.</summary>
internal sealed class CodecPlan<T>
{
    /// <param name="codec">The codec.</param>
    /// <param name="isChosen">Whether the type was registered with it.</param>
    /// <param name="findContract">Gets the contract, or throws a <see cref="PayloadException"/>.</param>
    public CodecPlan(IMessageCodec codec, bool isChosen, Func<JsonTypeInfo<T>?> findContract)
    {
        Codec = codec;
        HasExplicitCodec = isChosen || codec is not IContractCodec;
        try
        {
            Contract = findContract();
            codec.Check(Contract);
        }
        catch (PayloadException e)
        {
            (Refusal, PrefersOrleans) = (e, true);
            return;
        }

        if (codec is IContractCodec inspected)
        {
            var check = inspected.ContractsOf(Contract).CheckOf(typeof(T));
            ConverterKind = inspected.ContractsOf(Contract).ConverterKindOf(typeof(T));
            IsLeftToLibrary = !HasExplicitCodec && codec == MessagePackCodec.Default && !check.Types.Any(MessagePackContracts.IsAnnotated);
            var holdsObjects = check.Types.Contains(typeof(object)) && (IsLeftToLibrary || typeof(T) != typeof(object));
            HidesMemberWithId = check.Objects.Exists(LeavesOutId);
            IsOpenToAnyClass = typeof(T) == typeof(object) || check.InfersDerivedTypes;
            OrleansKeepsMore = holdsObjects || check.InfersDerivedTypes || HidesMemberWithId;
            PrefersOrleans = (IsLeftToLibrary && !IsSimple(typeof(T))) || OrleansKeepsMore;
            WithBypassedConverters = codec is MessagePackCodec ? [.. check.Objects.Where(HasConvertedProperty).Select(static info => info.Type)] : [];
        }
    }

    public IMessageCodec Codec { get; }

    /// <summary>Whether the application wrote the codec, or chose it for this type. It is never bypassed, because it may encrypt.</summary>
    public bool HasExplicitCodec { get; }

    /// <inheritdoc cref="HotReloadHandler.Generation"/>
    public int Generation { get; } = HotReloadHandler.Generation;

    public JsonTypeInfo<T>? Contract { get; }

    public ConverterKind ConverterKind { get; } = ConverterKind.ByContract;

    /// <summary>Whether a node with Orleans sends the type as a grain call does.</summary>
    public bool PrefersOrleans { get; }

    /// <summary>Whether the application has chosen no format: neither a codec, nor MessagePack's attributes.</summary>
    public bool IsLeftToLibrary { get; }

    /// <summary>
    /// Whether Orleans' form has a member or the name of a class that the codec leaves out. A later release may need that, even if this one does not.
    /// </summary>
    public bool OrleansKeepsMore { get; }

    /// <summary>Whether Orleans accepts the type although it may lack the class of a value, which the codec then writes.</summary>
    public bool IsOpenToAnyClass { get; }

    /// <summary>Whether Orleans' form has a member that the codec cannot carry.</summary>
    public bool HidesMemberWithId { get; }

    /// <summary>The types with a JSON converter on a property, which the codec would not use.</summary>
    public Type[] WithBypassedConverters { get; } = [];

    /// <summary>Set if the codec can neither write nor read the type.</summary>
    public PayloadException? Refusal { get; }

    private JsonTypeInfo<T>? StoredContract => field ??= StoredContracts.Of(Contract);

    public JsonTypeInfo<T>? ContractFor(ValuePurpose use) => use == ValuePurpose.Stored ? StoredContract : Contract;

    /// <summary>Whether MessagePack holds each value of a type exactly: numbers, text, times, and lists of them.</summary>
    private static bool IsSimple(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (type.IsSZArray || (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(List<>)))
        {
            return IsSimple(type.GetElementType() ?? type.GenericTypeArguments[0]);
        }

        return type.IsEnum || Scalars.Find(type) is not null;
    }

    private static bool HasConvertedProperty(JsonTypeInfo info) =>
        info.Properties.Any(static property => property.Get is not null && SerializerAttributes.MayHide(property.CustomConverter?.GetType()));

    /// <summary>A property with accessors of its own may carry any field, and then only the value shows what is lost.</summary>
    private static bool LeavesOutId(JsonTypeInfo info)
    {
        var carried =
            info.Properties.Where(static each => each.Get is not null && PayloadContracts.IsRead(each)).Select(static each => each.AttributeProvider).ToList();
        var mayCarryAny = carried.Exists(static each => each is PropertyInfo { CanWrite: true } property && !ValueMember.IsAutomatic(property));
        return ValueLayout.Of(info.Type).Members
            .Where(static member => member.HasId && !SerializerAttributes.IsWithheld(member.Info))
            .Where(member => member.IsExcluded || !mayCarryAny)
            .Any(member => !carried.Exists(each => member.HasName((each as MemberInfo)?.Name)));
    }
}
