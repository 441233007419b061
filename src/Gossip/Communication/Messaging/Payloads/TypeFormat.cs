using System.Text.Json.Serialization.Metadata;
using Gossip.Codecs;

namespace Gossip.Messaging;

/// <summary>What a value is written or read for.</summary>
internal enum ValuePurpose
{
    Sent,

    /// <summary>A reply to a program without Orleans.</summary>
    SentByName,
    Stored,
}

/// <summary>How a node writes and reads one type. Thread-safe.</summary>
/// <param name="codec">The codec that the type was registered with, or null for the default one.</param>
internal abstract class TypeFormat(IMessageCodec? codec)
{
    /// <summary>The registered number, or that of the type's name. 0 while the type was only stored or published.</summary>
    public int Number { get; set; }

    public IMessageCodec? Codec => codec;

    public abstract Type Type { get; }

    /// <summary>Throws a <see cref="MessageTypeException"/> if the type cannot be written with a codec.</summary>
    public abstract void Check(IMessageCodec candidate);

    public abstract object? DecodeObject(in MessagePayload payload, ValuePurpose use);
}

/// <inheritdoc/>
/// <remarks>A node with Orleans sends a value as a grain call does, and stores it by name, unless the application has chosen a format.</remarks>
internal sealed class TypeFormat<T>(MessageTypeRegistry types, bool isRegistered, JsonTypeInfo<T>? registered, IMessageCodec? codec) : TypeFormat(codec)
{
    private ValueEncoder<T>? _writer;
    private volatile CodecPlan<T>? _plan;
    private volatile string? _orleansRefusal; // empty if Orleans knows the type

    public override Type Type => typeof(T);

    /// <summary>Whether this node sends the type in Orleans' form.</summary>
    public bool IsSentByOrleans => !MessagePayload.IsBuiltInType<T>() && Plan.PrefersOrleans && Orleans is not null;

    public string RegistrationLine
    {
        get
        {
            var name = Number > MessageTypeNumber.Max ? MessageTypeNames.Describe(Number) : TypeNames.Of(typeof(T));
            var number = Number is > 0 and <= MessageTypeNumber.Max ? $"{Number}" : $"MessageTypeNumber.FromName(\"{name}\")";
            return $"options.MessageTypes.Register<{TypeNames.InSource(typeof(T))}>({number}, MessagePackCodec.Default);";
        }
    }

    /// <summary>Why Orleans' serializer cannot write the type. Empty if it can, and null if it was not asked.</summary>
    public string? OrleansRefusal => _orleansRefusal;

    public CodecPlan<T> Plan => PlanFor(Codec ?? types.DefaultCodec);

    /// <summary>Orleans' serializer, if this node may use it for the type.</summary>
    public TypeCheckingCodec? Orleans =>
        types.Orleans is { } orleans && !Plan.HasExplicitCodec && (_orleansRefusal ??= orleans.FindRefusal<T>() ?? "").Length == 0 ? orleans : null;

    public override void Check(IMessageCodec candidate)
    {
        if (MessagePayload.IsBuiltInType<T>())
        {
            return;
        }

        // Orleans' serializer is not asked yet: it may need services that depend on the node.
        if (PlanFor(candidate) is { Refusal: { } refusal } plan && (plan.HasExplicitCodec || types.Orleans is null))
        {
            throw new MessageTypeException(
                isRegistered ? $"{typeof(T)} cannot be registered with codec '{candidate.Name}'. {refusal.Message}" : refusal.Message, refusal);
        }
    }

    public MessagePayload Encode(T value, ValuePurpose use = ValuePurpose.Sent)
    {
        if (MessagePayload.TryFromBuiltInType(value, out var payload))
        {
            return payload;
        }

        using var buffer = PayloadBuffer.Rent(types.LimitOf(use).Bytes);
        return Borrow(value, buffer, use).Copy();
    }

    /// <summary>Encodes a value into a buffer. The payload is valid only until that is disposed.</summary>
    /// <exception cref="MessageTooLargeException">The value is far beyond the limit. One that is near it is left to the caller's check.</exception>
    public MessagePayload Borrow(T value, PayloadBuffer buffer, ValuePurpose use = ValuePurpose.Sent)
    {
        if (MessagePayload.TryFromBuiltInType(value, out var payload))
        {
            return payload;
        }

        try
        {
            return (_writer ??= new(this, types)).Write(value, buffer, use);
        }
        catch (Exception) when (buffer.HasOverflowed)
        {
            throw new MessageTooLargeException($"A value of {typeof(T)} has more bytes than its limit: {types.LimitOf(use)}. Split it, or raise that option.");
        }
    }

    public override object? DecodeObject(in MessagePayload payload, ValuePurpose use) => Decode(payload, use);

    public T Decode(in MessagePayload payload, ValuePurpose use = ValuePurpose.Sent)
    {
        if (payload.Bundle is { } bundle && bundle.IsOf(MessageTypeNames.NumberOf<T>()))
        {
            return DecodeBundle(bundle, use);
        }

        if (use == ValuePurpose.Sent && IsOwnCopy(payload))
        {
            return Orleans!.DecodeUnchecked<T>(payload.Encoded);
        }

        var bare = payload;
        var derived =
            use == ValuePurpose.Stored && StoredJsonClass.Remove(ref bare) is { } name ? types.FormatOf(ApplicationTypes.FindDerived(typeof(T), name)) : null;
        return derived is null ? DecodeOneForm(bare, use) : (T)derived.DecodeObject(bare, use)!;
    }

    /// <summary>Whether a message has another program's class for this type. A chosen number identifies a type, whatever its class is called.</summary>
    private bool IsOwnCopy(in MessagePayload payload) =>
        Number is > 0 and <= MessageTypeNumber.Max
        && payload is { Kind: PayloadKind.Orleans, Bundle: null }
        && TypeCheckingCodec.NameIn(payload.Encoded.Span) is not 0 and var name
        && name != MessageTypeNames.NumberOf<T>()
        && ApplicationTypes.IsClass(typeof(T))
        && !ApplicationTypes.IsKnown(typeof(T), name)
        && Orleans is not null;

    private T DecodeBundle(PayloadBundle bundle, ValuePurpose use) => Orleans switch
    {
        { } orleans when bundle.Common.Kind == PayloadKind.Orleans => orleans.DecodeUnchecked<T>(bundle.Common.Encoded),
        { } orleans when !bundle.Orleans.IsEmpty => new BundleReader<T>(orleans, bundle, () => DecodeByName(bundle, ValuePurpose.SentByName)).Read(use),
        _ => DecodeByName(bundle, use),
    };

    private T DecodeByName(PayloadBundle bundle, ValuePurpose use) =>
        FindDerived(bundle.EachName().FirstOrDefault()) is { } derived ? (T)derived.DecodeObject(bundle.Common, use)! : DecodeOneForm(bundle.Common, use);

    private T DecodeOneForm(in MessagePayload payload, ValuePurpose use)
    {
        var reader = (Codec?.Kind == payload.Kind ? Codec : types.FindCodec((int)payload.Kind)) ?? throw new PayloadException(
            payload.Kind == PayloadKind.Orleans ? DescribeRegistration() : $"The payload is {payload.Kind} and cannot be read as {typeof(T)}.");
        if (payload.Kind == PayloadKind.Orleans)
        {
            return reader.Decode<T>(payload.Encoded, contract: null);
        }

        // Without a contract, the plan says why. A type that this codec refuses may still have been written by another, or as a derived class.
        var plan = Plan is { Contract: null, Refusal: { } refusal } && !isRegistered
            ? throw new PayloadException(refusal.Message, refusal.InnerException)
            : Plan;
        var options = (use == ValuePurpose.Stored ? EncodingOptions.Stored : EncodingOptions.None) | (
            use != ValuePurpose.Sent && types.Orleans is not null ? EncodingOptions.ForGrainCalls : EncodingOptions.None);
        return reader is IContractCodec byName ? byName.Read(payload.Encoded, plan.ContractFor(use), options) : reader.Decode(payload.Encoded, plan.Contract);
    }

    private string DescribeRegistration() => $"{typeof(T)} arrived in Orleans' form, which a program without Orleans cannot read. "
        + $"Add this line to the gossip options of the silo or Orleans client that writes it: {RegistrationLine}";

    private TypeFormat? FindDerived(int name)
    {
        if (name == 0 || name == MessageTypeNames.NumberOf<T>() || Plan.HasExplicitCodec)
        {
            return null;
        }

        var listed = Plan.Contract?.PolymorphismOptions?.DerivedTypes.Select(static each => each.DerivedType);
        var found = types.FindByName(name)
            ?? types.FormatOf(listed?.FirstOrDefault(type => MessageTypeNames.NumberOf(type) == name) ?? ApplicationTypes.FindDerived(typeof(T), name));
        return found is { Codec: null } && found != this && typeof(T).IsAssignableFrom(found.Type) ? found : null;
    }

    private CodecPlan<T> PlanFor(IMessageCodec chosen) => _plan is { } plan && plan.Codec == chosen && plan.Generation == HotReloadHandler.Generation
        ? plan
        : _plan = new(chosen, isChosen: Codec is not null, FindContract);

    private JsonTypeInfo<T>? FindContract() => registered switch
    {
        not null => PayloadContracts.Complete(registered),
        _ => isRegistered ? null : PayloadContracts.ForUnregistered<T>(),
    };
}
