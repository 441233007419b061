using System.Buffers;
using System.Collections.Concurrent;
using System.Text.Json.Serialization.Metadata;
using Gossip.Codecs;

namespace Gossip.Messaging;

/// <summary>What a value is written or read for.</summary>
internal enum ValueUse
{
    Sent,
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

    public abstract object? DecodeObject(in MessagePayload payload);
}

/// <inheritdoc/>
/// <remarks>A node with Orleans writes a value in each form that can hold it (see <see cref="PayloadBundle"/>), and the reader takes its own.</remarks>
internal sealed class TypeFormat<T>(MessageTypeRegistry types, bool isRegistered, JsonTypeInfo<T>? registered, IMessageCodec? codec) : TypeFormat(codec)
{
    private readonly ConcurrentDictionary<Type, byte[]> _namesOfDerived = new(concurrencyLevel: 1, capacity: 1);
    private readonly ConcurrentDictionary<Type, bool> _derivedHaveOneForm = new(concurrencyLevel: 1, capacity: 1);
    private readonly bool _hasOneForm = IsMarkedForOneForm(typeof(T));
    private readonly bool[] _isInspected = new bool[2]; // by ValueUse
    private byte[]? _ownNames;
    private volatile Plan? _plan;
    private volatile string? _orleansRefusal; // empty if Orleans knows the type

    public override Type Type => typeof(T);

    /// <summary>Null unless this node reads the type with Orleans' serializer.</summary>
    public BundleReader<T>? Reader =>
        OrleansBeside(CurrentPlan) is { } orleans ? field ??= new(orleans, DecodeCommonForOrleans, CurrentPlan.Types, types.Warnings) : null;

    private Plan CurrentPlan => PlanFor(Codec ?? types.DefaultCodec);

    public override void Check(IMessageCodec candidate)
    {
        if (MessagePayload.IsBuiltInType<T>())
        {
            return;
        }

        // Orleans' serializer is not asked yet: it may need services that depend on the node.
        if (PlanFor(candidate) is { Refusal: { } refusal } plan && (plan.IsAlone || types.Orleans is null))
        {
            throw new MessageTypeException(
                isRegistered ? $"{typeof(T)} cannot be registered with codec '{candidate.Name}'. {refusal.Message}" : refusal.Message, refusal);
        }
    }

    public MessagePayload Encode(T value, ValueUse use = ValueUse.Sent)
    {
        var borrowed = Borrow(value, out var buffer, use);
        var payload = buffer is null ? borrowed : borrowed.Copy();
        MessagePayload.Return(buffer);
        return payload;
    }

    /// <summary>Encodes a value, perhaps into a reusable buffer. The payload is then valid only until <see cref="MessagePayload.Return"/> is called.</summary>
    public MessagePayload Borrow(T value, out ArrayBufferWriter<byte>? buffer, ValueUse use = ValueUse.Sent)
    {
        buffer = null;
        if (MessagePayload.TryFromBuiltInType(value, out var payload))
        {
            return payload;
        }

        var plan = CurrentPlan;
        if (OrleansBeside(plan) is { } orleans)
        {
            if (use == ValueUse.Sent && HasOneForm(value) && TryWriteOrleansForm(value, orleans) is { } only)
            {
                WarnOfOneForm(plan);
                return only;
            }

            var written = WriteBoth(value, plan, orleans);
            if (written.Bundle is { Orleans.IsEmpty: false } both)
            {
                WarnOfDifferences(both, plan, use);
            }

            return written;
        }

        if (plan.Obstacle is { } obstacle)
        {
            throw new PayloadException($"{obstacle} {_orleansRefusal}".TrimEnd(), plan.Refusal?.InnerException);
        }

        // A struct gets no names here, so that posting it allocates nothing.
        var mayHaveNames = !plan.IsAlone && !typeof(T).IsValueType && !MessageTypeNames.IsOfFramework(value!.GetType());
        return mayHaveNames && NamesOf(value) is [_, ..] names
            ? new(new PayloadBundle(MessagePayload.From(value, plan.Codec, plan.Contract), Orleans: default, names))
            : MessagePayload.Borrow(value, plan.Codec, plan.Contract, out buffer);
    }

    public override object? DecodeObject(in MessagePayload payload) => Decode(payload);

    public T Decode(in MessagePayload payload, ValueUse use = ValueUse.Sent)
    {
        if (use == ValueUse.Stored && types.Orleans is not null && payload.Bundle is null)
        {
            using var comparers = new DefaultComparers();
            return DecodeOneForm(payload);
        }

        if (payload.Bundle is not { } bundle || !bundle.IsOf(MessageTypeNames.NumberOf<T>()))
        {
            return DecodeOneForm(payload);
        }

        if (payload.Kind == PayloadKind.Orleans && OrleansBeside(CurrentPlan) is { } orleans)
        {
            return orleans.DecodeUnchecked<T>(bundle.Common.Encoded);
        }

        var takesOrleansForm = !bundle.Orleans.IsEmpty && (bundle.MayNeedOrleans || types.Rules.PrefersOrleansForm);
        return takesOrleansForm && Reader is { } reader ? reader.Read(bundle, use) : DecodeCommon(bundle);
    }

    private T DecodeCommonForOrleans(PayloadBundle bundle)
    {
        using var comparers = new DefaultComparers();
        return DecodeCommon(bundle);
    }

    private T DecodeCommon(PayloadBundle bundle) =>
        FindDerived(bundle.EachName().FirstOrDefault()) is { } derived ? (T)derived.DecodeObject(bundle.Common)! : DecodeOneForm(bundle.Common);

    private T DecodeOneForm(in MessagePayload payload)
    {
        var reader = (Codec?.Kind == payload.Kind ? Codec : types.FindCodec((int)payload.Kind)) ?? throw new PayloadException(
            payload.Kind == PayloadKind.Orleans
                ? $"The payload was written by Orleans' serializer, so only a silo or an Orleans client can read it as {typeof(T)}. "
                    + "If the sent type has [OrleansFormOnly], remove that."
                : $"The payload is {payload.Kind} and cannot be read as {typeof(T)}.");
        return payload.Read(reader, isRegistered || payload.Kind == PayloadKind.Orleans ? registered : ContractFor(reader));
    }

    private JsonTypeInfo<T>? ContractFor(IMessageCodec reader) => CurrentPlan switch
    {
        { Refusal: null } plan when plan.Codec == reader => plan.Contract,

        // The value may be older than a member that only Orleans can write.
        var plan when OrleansBeside(plan) is not null => PayloadContracts.ForUnregistered<T>(codec: null),
        _ => PayloadContracts.ForUnregistered<T>(reader),
    };

    private static bool IsMarkedForOneForm(Type type) => type.IsDefined(typeof(OrleansFormOnlyAttribute), inherit: true);

    private bool HasOneForm(T value) =>
        typeof(T).IsValueType || value!.GetType() == typeof(T) ? _hasOneForm : _derivedHaveOneForm.GetOrAdd(value.GetType(), IsMarkedForOneForm);

    /// <summary>Writes a value as one with a grain reference has always been written, so older silos read it too.</summary>
    private MessagePayload? TryWriteOrleansForm(T value, TypeCheckingCodec orleans)
    {
        try
        {
            var names = NamesOf(value);
            var only = orleans.Write(value, namesType: names.Length > 0);
            return names.Length > 0 ? new MessagePayload(new PayloadBundle(only, Orleans: default, names)) : only;
        }
        catch (PayloadException)
        {
            return null; // it holds an object that no grain call can carry, so MessagePack is its one form
        }
    }

    private MessagePayload WriteBoth(T value, Plan plan, TypeCheckingCodec orleans)
    {
        var names = NamesOf(value);
        var writtenBefore = OrleansMembers.Written;
        var obstacle = plan.Obstacle;
        var hiddenBefore = JsonValueConverter.Hidden;
        var writesBoth = plan.WritesBoth && types.Rules.WritesBothForms;
        MessagePayload? common = null, exact = null;
        int? firstObject = null;
        try
        {
            if (obstacle is null)
            {
                common = writesBoth
                    ? MessagePackCodec.Default.EncodeBesideOrleans(value, plan.Contract, types.WithHarmlessConverters, out firstObject)
                    : MessagePayload.From(value, plan.Codec, plan.Contract);
            }
        }
        catch (PayloadException e)
        {
            obstacle = e.Message; // only the object shows a derived type or a cycle
        }

        var holdsOrleansObject = plan.HoldsObjects && OrleansMembers.Written != writtenBefore;
        var mayNeedOrleans = common is null || plan.OrleansCarriesMore || holdsOrleansObject;
        try
        {
            exact = writesBoth || mayNeedOrleans ? orleans.Write(value, namesType: names.Length > 0) : null;
        }
        catch (PayloadException e) when (common is null)
        {
            throw new PayloadException($"{obstacle} {e.Message}", e);
        }
        catch (PayloadException)
        {
            // It holds an object that no grain call can carry.
        }

        var only = exact ?? common!.Value;
        if (writesBoth && common is { } shown && exact is not null)
        {
            return new(new PayloadBundle(shown, only.Encoded, names)
            {
                FirstObject = firstObject,
                MayNeedOrleans = mayNeedOrleans,
                BypassesConverter = JsonValueConverter.Hidden != hiddenBefore,
            });
        }

        return names.Length > 0 ? new(new PayloadBundle(only, Orleans: default, names)) : only;
    }

    private void WarnOfDifferences(PayloadBundle bundle, Plan plan, ValueUse use)
    {
        if (bundle.BypassesConverter && (use == ValueUse.Sent || bundle.MayNeedOrleans))
        {
            types.Warnings.Warn(typeof(T), RuleDifference.BypassedConverter);
        }

        if (!bundle.MayNeedOrleans)
        {
            InspectOnce(plan, use);
        }
    }

    /// <summary>Warns that the application's converters were bypassed. They have not run, so they might have hidden members that are now written.</summary>
    private void WarnOfOneForm(Plan plan)
    {
        if (plan.ConvertedTypes.Length > 0 && !types.WithHarmlessConverters.IsSupersetOf(plan.ConvertedTypes))
        {
            types.Warnings.Warn(typeof(T), RuleDifference.BypassedConverter);
        }

        if (!plan.OrleansCarriesMore)
        {
            InspectOnce(plan, ValueUse.Sent);
        }
    }

    private void InspectOnce(Plan plan, ValueUse use)
    {
        if (_isInspected[(int)use])
        {
            return;
        }

        _isInspected[(int)use] = true;
        foreach (var type in plan.Types)
        {
            types.Warnings.Inspect(type, use);
        }
    }

    private byte[] NamesOf(T value)
    {
        if (!types.Rules.ReachesRelatedHandlers)
        {
            return [];
        }

        return typeof(T).IsValueType || value!.GetType() == typeof(T)
            ? _ownNames ??= MessageTypeNames.OfValue(typeof(T), typeof(T))
            : _namesOfDerived.GetOrAdd(value.GetType(), static own => MessageTypeNames.OfValue(own, typeof(T)));
    }

    /// <summary>Finds a derived type that this node has registered, or that the contract lists. No name from the wire loads a type.</summary>
    private TypeFormat? FindDerived(int name)
    {
        var listed = CurrentPlan.Contract?.PolymorphismOptions?.DerivedTypes.Select(static each => each.DerivedType);
        var found = types.FindByName(name) ?? types.FormatOf(listed?.FirstOrDefault(type => MessageTypeNames.NumberOf(type) == name));
        var isDerived = found is { Codec: null } && found != this && typeof(T).IsAssignableFrom(found.Type);
        return isDerived && !CurrentPlan.IsAlone ? found : null;
    }

    private TypeCheckingCodec? OrleansBeside(Plan plan) =>
        !plan.IsAlone && types.Orleans is { } orleans && (_orleansRefusal ??= orleans.FindRefusal<T>() ?? "").Length == 0 ? orleans : null;

    private Plan PlanFor(IMessageCodec chosen) => _plan is { } plan && plan.Codec == chosen ? plan : _plan = CreatePlan(chosen);

    private Plan CreatePlan(IMessageCodec chosen)
    {
        var plan = new Plan(chosen, IsAlone: Codec is not null || chosen is not IContractCodec);
        try
        {
            var contract = isRegistered ? registered : PayloadContracts.ForUnregistered<T>(chosen);
            if (chosen is not IContractCodec inspected)
            {
                chosen.Check(contract);
                return plan with { Contract = contract };
            }

            var check = inspected.CreateCheck(contract);
            check.Check(typeof(T));
            var writesBoth = chosen == MessagePackCodec.Default && !check.Types.Any(MessagePackContracts.IsAnnotated);
            return new Plan(chosen, plan.IsAlone, contract, writesBoth, check.OrleansCarriesMore, check.HoldsObjects)
            {
                Obstacle = check.Loss,
                Types = [.. check.Types],
                ConvertedTypes = [.. check.ConvertedTypes],
            };
        }
        catch (PayloadException e)
        {
            return plan with { Refusal = e, Obstacle = e.Message };
        }
    }

    /// <summary>What a codec can do with the type. A check walks all members, which is too slow for each value.</summary>
    /// <param name="Codec">The codec.</param>
    /// <param name="IsAlone">Whether the application wrote the codec, or chose it for this type. It is never bypassed, because it may encrypt.</param>
    /// <param name="Contract">The contract.</param>
    /// <param name="WritesBoth">Whether the application has left the format to the library. Otherwise a value gets one form.</param>
    /// <param name="OrleansCarriesMore">See <see cref="ContractCheck.OrleansCarriesMore"/>.</param>
    /// <param name="HoldsObjects">See <see cref="ContractCheck.HoldsObjects"/>.</param>
    private sealed record Plan(
        IMessageCodec Codec,
        bool IsAlone,
        JsonTypeInfo<T>? Contract = null,
        bool WritesBoth = false,
        bool OrleansCarriesMore = false,
        bool HoldsObjects = false)
    {
        /// <inheritdoc cref="ContractCheck.Types"/>
        public Type[] Types { get; init; } = [];

        /// <inheritdoc cref="ContractCheck.ConvertedTypes"/>
        public Type[] ConvertedTypes { get; init; } = [];

        public PayloadException? Refusal { get; init; }

        /// <summary>Why the codec cannot write the type, or null.</summary>
        public string? Obstacle { get; init; }
    }
}
