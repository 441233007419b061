using System.Buffers;
using System.Text.Json.Serialization.Metadata;
using Gossip.Codecs;

namespace Gossip.Messaging;

/// <summary>How a node writes and reads one type. Thread-safe.</summary>
/// <param name="codec">The codec that the type was registered with, or null for the default one.</param>
internal abstract class TypeFormat(IMessageCodec? codec)
{
    /// <summary>The registered number, or that of the type's name. 0 while the type was only stored or published.</summary>
    public int Number { get; set; }

    public IMessageCodec? Codec => codec;

    /// <summary>Throws a <see cref="MessageTypeException"/> if the type cannot be written with a codec.</summary>
    public abstract void Check(IMessageCodec candidate);
}

/// <inheritdoc/>
/// <remarks>
/// Orleans' serializer writes only what the type's codec would refuse or damage. All else stays readable for the tool, for nodes without Orleans, and for
/// earlier versions.
/// </remarks>
internal sealed class TypeFormat<T>(MessageTypeRegistry types, bool isRegistered, JsonTypeInfo<T>? registered, IMessageCodec? codec) : TypeFormat(codec)
{
    private volatile Plan? _plan;

    public override void Check(IMessageCodec candidate)
    {
        // Orleans' serializer is not asked yet: it may need services that depend on the node.
        if (!MessagePayload.IsBuiltInType<T>() && PlanFor(candidate).Refusal is { } refusal && OrleansBeside(candidate) is null)
        {
            throw new MessageTypeException(
                isRegistered ? $"{typeof(T)} cannot be registered with codec '{candidate.Name}'. {refusal.Message}" : refusal.Message, refusal);
        }
    }

    public MessagePayload Encode(T value)
    {
        var borrowed = Borrow(value, out var buffer);
        var payload = buffer is null ? borrowed : borrowed.Copy();
        MessagePayload.Return(buffer);
        return payload;
    }

    /// <summary>Encodes a value into a reusable buffer. The payload is valid only until <see cref="MessagePayload.Return"/> is called.</summary>
    public MessagePayload Borrow(T value, out ArrayBufferWriter<byte>? buffer)
    {
        buffer = null;
        if (MessagePayload.TryFromBuiltInType(value, out var payload))
        {
            return payload;
        }

        var plan = PlanFor(Codec ?? types.DefaultCodec);
        var (orleans, prefersOrleans) = (OrleansBeside(plan.Codec), plan.PrefersOrleans);
        try
        {
            if (orleans is not null && !prefersOrleans && plan.HoldsObjects)
            {
                var before = OrleansMembers.Written;
                payload = Write(value, plan, orleans: null, out buffer);
                if (OrleansMembers.Written == before)
                {
                    return payload;
                }

                prefersOrleans = true; // the reader would get a dictionary in place of each such object
            }

            return Write(value, plan, prefersOrleans ? orleans : null, out buffer);
        }
        catch (PayloadException first) when (orleans is not null)
        {
            // Only the object shows a derived type or a cycle, and Orleans' serializer knows no type without its attributes.
            try
            {
                return Write(value, plan, prefersOrleans ? null : orleans, out buffer);
            }
            catch (PayloadException second)
            {
                throw new PayloadException($"{first.Message} {second.Message}", first);
            }
        }
    }

    public T Decode(in MessagePayload payload)
    {
        var reader = (Codec?.Kind == payload.Kind ? Codec : types.FindCodec((int)payload.Kind)) ?? throw new PayloadException(
            payload.Kind == PayloadKind.Orleans
                ? $"The payload was written by Orleans' serializer, so only a silo or an Orleans client can read it as {typeof(T)}."
                : $"The payload is {payload.Kind} and cannot be read as {typeof(T)}.");
        return payload.Read(reader, isRegistered || payload.Kind == PayloadKind.Orleans ? registered
            : PlanFor(Codec ?? types.DefaultCodec) is { Refusal: null } plan && plan.Codec == reader ? plan.Contract
            : PayloadContracts.ForUnregistered<T>(reader));
    }

    private static MessagePayload Write(T value, Plan plan, IMessageCodec? orleans, out ArrayBufferWriter<byte> buffer) =>
        orleans is not null ? MessagePayload.Borrow(value, orleans, contract: null, out buffer)
        : (plan.Refusal?.Message ?? plan.Loss) is { } reason ? throw new PayloadException(reason, plan.Refusal?.InnerException)
        : MessagePayload.Borrow(value, plan.Codec, plan.Contract, out buffer);

    /// <summary>A codec that the application wrote, or chose for this type, is never bypassed: it may encrypt, or have readers of its own.</summary>
    private IMessageCodec? OrleansBeside(IMessageCodec chosen) =>
        types.FindCodec((int)PayloadKind.Orleans) is { } orleans && Codec is null && chosen is IContractCodec ? orleans : null;

    private Plan PlanFor(IMessageCodec chosen) => _plan is { } plan && plan.Codec == chosen ? plan : _plan = CreatePlan(chosen);

    private Plan CreatePlan(IMessageCodec chosen)
    {
        try
        {
            var contract = isRegistered ? registered : PayloadContracts.ForUnregistered<T>(chosen);
            if (chosen is not IContractCodec inspected)
            {
                chosen.Check(contract);
                return new Plan(chosen, contract, PrefersOrleans: false);
            }

            var check = inspected.CreateCheck(contract);
            check.Check(typeof(T));
            return new Plan(chosen, contract, check.OrleansCarriesMore, check.HoldsObjects, Loss: check.Loss);
        }
        catch (PayloadException e)
        {
            return new Plan(chosen, Contract: null, PrefersOrleans: true, Refusal: e);
        }
    }

    /// <summary>What a codec can do with the type. A check walks all members, which is too slow for each value.</summary>
    private sealed record Plan(
        IMessageCodec Codec, JsonTypeInfo<T>? Contract, bool PrefersOrleans, bool HoldsObjects = false, PayloadException? Refusal = null, string? Loss = null);
}
