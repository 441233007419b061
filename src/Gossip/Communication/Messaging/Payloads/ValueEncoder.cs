using System.Collections.Concurrent;
using System.Text;
using Gossip.Codecs;

namespace Gossip.Messaging;

/// <summary>Writes a value in the first form that keeps it, or refuses it. Thread-safe.</summary>
internal sealed class ValueEncoder<T>(TypeFormat<T> format, MessageTypeRegistry types)
{
    private readonly ConcurrentDictionary<Type, ValueNames> _namesOfDerived = new(concurrencyLevel: 1, capacity: 1);

    private enum Format
    {
        /// <summary>By the type's codec.</summary>
        ByName,
        Orleans,

        /// <summary>As JSON, which keeps each digit of a number that MessagePack would round.</summary>
        Json,
    }

    private ValueNames DeclaredNames => field ??= new(typeof(T));

    public MessagePayload Write(T value, PayloadBuffer buffer, ValuePurpose use)
    {
        var plan = format.Plan;
        (PayloadException? ByName, PayloadException? Orleans) problems = default;
        foreach (var form in FormsFor(plan, use))
        {
            buffer.Clear();
            if (Validate(form, plan, value, buffer, use) is not { } problem)
            {
                return Finish(form, plan, value, buffer, use);
            }

            problems = form switch { Format.ByName => (problem, problems.Orleans), Format.Orleans => (problems.ByName, problem), _ => problems };
        }

        throw problems switch
        {
            ({ } byName, { } orleans) => new PayloadException($"{orleans.Message} The value needs Orleans' form for this reason: {byName.Message}", orleans),
            ({ } byName, _) => new PayloadException($"{byName.Message} {(plan.Refusal is null ? "" : format.OrleansRefusal)}".TrimEnd(), byName.InnerException),
            var (_, orleans) when use == ValuePurpose.Stored =>
                new($"{orleans!.Message} The value needs Orleans' form, because only that has all members with an [Id].", orleans),
            var (_, orleans) when plan.Refusal is null =>
                new($"{orleans!.Message} To send it by the names of its members, add: {format.RegistrationLine}", orleans),
            var (_, orleans) => orleans!,
        };
    }

    private ReadOnlySpan<Format> FormsFor(CodecPlan<T> plan, ValuePurpose use) => use switch
    {
        _ when format.Orleans is null => [Format.ByName, Format.Json],
        ValuePurpose.Sent when plan.PrefersOrleans && !plan.IsOpenToAnyClass => [Format.Orleans],
        ValuePurpose.Sent when plan.PrefersOrleans => [Format.Orleans, Format.ByName],
        ValuePurpose.SentByName => [Format.ByName, Format.Json, Format.Orleans],
        ValuePurpose.Stored when plan.HidesMemberWithId => [Format.Orleans],
        ValuePurpose.Stored when plan.OrleansKeepsMore => [Format.Orleans, Format.ByName, Format.Json],
        _ => [Format.ByName, Format.Orleans, Format.Json],
    };

    /// <summary>Writes a form, and says why it does not keep the value. Returns null if it does.</summary>
    private PayloadException? Validate(Format form, CodecPlan<T> plan, T value, PayloadBuffer buffer, ValuePurpose use)
    {
        try
        {
            return form == Format.Orleans
                ? WriteForOrleans(plan, value, buffer, use)
                : plan.Refusal ?? FindBypassedConverter(plan) ?? WriteByName(form, plan, value, buffer, use);
        }
        catch (PayloadException e) when (!buffer.HasOverflowed)
        {
            return e; // a serializer has met a derived object, a cycle or a type that it lacks
        }
    }

    private PayloadException? WriteByName(Format form, CodecPlan<T> plan, T value, PayloadBuffer buffer, ValuePurpose use)
    {
        if (form == Format.Json && !plan.IsLeftToLibrary)
        {
            return new("The application has chosen the format.");
        }

        if ((form == Format.Json ? JsonCodec.Default : plan.Codec) is not IContractCodec codec)
        {
            plan.Codec.Encode(buffer, value, plan.Contract);
            return null;
        }

        var isStored = use == ValuePurpose.Stored;
        var options = (isStored ? EncodingOptions.Stored : EncodingOptions.None)
            | (isStored && plan.IsLeftToLibrary ? EncodingOptions.NamesClass : EncodingOptions.None)
            | (use != ValuePurpose.SentByName && format.Orleans is not null ? EncodingOptions.HasOrleansForm : EncodingOptions.None)
            | (plan.HasExplicitCodec ? EncodingOptions.Chosen : EncodingOptions.None);
        return RoundTripValidator.Write(
            new NamedValue<T>(codec, value, plan.ContractFor(use), options), buffer, isStored ? types.WithHarmlessConverters : null);
    }

    /// <summary>A message is what a grain call delivers. An entry must also return equal, and reveal nothing.</summary>
    private PayloadException? WriteForOrleans(CodecPlan<T> plan, T value, PayloadBuffer buffer, ValuePurpose use)
    {
        var isStored = use == ValuePurpose.Stored;
        if (isStored && ValueDepth.IsTooDeepForOrleans(value))
        {
            return ValueDepth.TooDeep(typeof(T), ValueDepth.MaxInOrleansForm);
        }

        WriteForOrleans(value, buffer);
        return isStored ? CheckEntry(plan, value, buffer.Written) : null;
    }

    private void WriteForOrleans(T value, PayloadBuffer buffer) => format.Orleans!.Write(buffer, value, namesType: NamesOf(value).Numbers.Length > 0);

    private PayloadException? CheckEntry(CodecPlan<T> plan, T value, ReadOnlyMemory<byte> written)
    {
        var rules = new ComparisonRules { StateOf = static layout => layout.StateForOrleans };
        var check = new RoundTripCheck(typeof(T), rules, bytes => format.Orleans!.DecodeUnchecked<T>(bytes), WriteAgain);
        var converters = plan.Contract?.Options.Converters.Where(static converter => SerializerAttributes.MayHide(converter.GetType())) ?? [];
        return check.Validate(value, written, Describe) ?? HiddenMemberAnalysis.FindFirst(check.Layouts, FindLeak);

        ReadOnlyMemory<byte> WriteAgain()
        {
            using var buffer = PayloadBuffer.Rent();
            WriteForOrleans(value, buffer);
            return buffer.Written.ToArray();
        }

        string? FindLeak(ValueLayout layout) =>
            layout.Secrets.FindInOrleansForm(types.WithHarmlessConverters, converters.Any(converter => converter.CanConvert(layout.Type)));

        static string Describe(Difference difference) => difference switch
        {
            { Member: { IsHiddenWithoutId: true } member } =>
                $"{member} has no [Id], so the store would lose it. {SerializationHints.ToExclude(member)} To keep it, give it an [Id].",
            { Member: { HasId: false } member, Foreign: null } =>
                $"{member} has no [Id], so the store would lose it. Give it an [Id], or mark it with [field: NonSerialized].",
            _ => $"{difference.Describe(typeof(T))} Orleans' serializer changes it.",
        };
    }

    private PayloadException? FindBypassedConverter(CodecPlan<T> plan) =>
        plan.WithBypassedConverters is [_, ..] found && found.Except(types.WithHarmlessConverters).FirstOrDefault() is { } converted
            ? new($"A property of {converted.Name} has a JSON converter, which MessagePack does not use. "
                + $"If it encrypts, register {TypeNames.InSource(typeof(T))} with JsonCodec.Default. "
                + $"Otherwise call MessageTypes.DeclareConverterHarmless<{converted.Name}>().")
            : null;

    private MessagePayload Finish(Format form, CodecPlan<T> plan, T value, PayloadBuffer buffer, ValuePurpose use)
    {
        if (form == Format.Json && use == ValuePurpose.Stored)
        {
            StoredJsonClass.Add(buffer, value!.GetType());
        }

        // A struct that is written by name gets no names, so that posting it allocates nothing.
        var hasNames =
            form == Format.Orleans
                || (use != ValuePurpose.Stored && !plan.HasExplicitCodec && !typeof(T).IsValueType && !TypeOrigin.IsOfFramework(value!.GetType()));
        var payload =
            new MessagePayload(form switch { Format.ByName => plan.Codec.Kind, Format.Orleans => PayloadKind.Orleans, _ => PayloadKind.Json }, buffer.Written);
        if (!hasNames)
        {
            return payload;
        }

        var namesOwnClass = form == Format.Orleans || IsReadableAsOwnClass(plan, value, payload, use);
        var names = namesOwnClass ? NamesOf(value) : DeclaredNames;
        return names.Numbers.Length > 0
            ? new(new PayloadBundle(payload.Copy(), Orleans: default, names.Numbers) { OwnName = use == ValuePurpose.Stored ? default : names.Own })
            : payload;
    }

    /// <summary>A receiver reads the bytes as the class that the first name stands for. A format of the declared type can differ from that class's.</summary>
    private bool IsReadableAsOwnClass(CodecPlan<T> plan, T value, MessagePayload written, ValuePurpose use) => plan.ConverterKind switch
    {
        ConverterKind.ByAttributes => false,
        ConverterKind.Converted => value!.GetType() == typeof(T) || ReturnsEqual(value, written, use),
        _ => true,
    };

    private bool ReturnsEqual(object value, MessagePayload written, ValuePurpose use)
    {
        if (types.FormatOf(value.GetType()) is not { } own)
        {
            return false;
        }

        var check = new RoundTripCheck(own.Type, ComparisonRules.Exact, _ => own.DecodeObject(written, use), () => written.Encoded);
        return check.Validate(value, written.Encoded, static _ => "") is null;
    }

    private ValueNames NamesOf(T value) => typeof(T).IsValueType || value!.GetType() == typeof(T)
        ? DeclaredNames
        : _namesOfDerived.GetOrAdd(value.GetType(), static own => new(own));

    private sealed class ValueNames(Type type)
    {
        /// <inheritdoc cref="PayloadBundle.Names"/>
        public byte[] Numbers { get; } = MessageTypeNames.OfValue(type, typeof(T));

        /// <inheritdoc cref="PayloadBundle.OwnName"/>
        public byte[] Own { get; } = Encoding.UTF8.GetBytes(TypeNames.Of(type)) is { Length: <= BundleFormat.MaxNameBytes } name ? name : [];
    }
}
