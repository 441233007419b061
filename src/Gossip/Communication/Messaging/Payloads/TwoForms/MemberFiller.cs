using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using Gossip.Codecs;

namespace Gossip.Messaging;

/// <summary>
/// Completes a value that Orleans has deserialized with the fields that Orleans does not write. They come from a copy of the value that was read from
/// MessagePack. That copy has no cycles, so the recursion ends.
/// </summary>
/// <param name="commonForm">The MessagePack, to fill the members that have got an <c>[Id]</c> since. Empty to fill those that have none.</param>
internal sealed class MemberFiller(ReadOnlyMemory<byte> commonForm)
{
    private static readonly Type?[] InsertionOrdered = [typeof(HashSet<>), typeof(Queue<>), typeof(LinkedList<>)];

    /// <summary>False if the value has objects that cannot be changed in place, such as the keys of a map.</summary>
    public bool IsComplete { get; private set; } = true;

    /// <summary>Changes <paramref name="value"/>. For a struct, that is its box.</summary>
    public void Fill(object? value, object? copy)
    {
        switch (value, copy)
        {
            case (null or string or byte[], _) or (_, null):
                break;
            case (IEnumerable, _) when ValueLayout.IsDefault(value) || ValueLayout.IsDefault(copy): // an ImmutableArray without an array cannot be read
                break;
            case (IDictionary map, IDictionary copies):
                FillValues(map, copies);
                break;
            case (IEnumerable or ITuple, _):
                FillElements(value, ElementsOf(value), ElementsOf(copy));
                break;
            case var _ when copy.GetType().IsInstanceOfType(value):
                FillFields(value, copy);
                break;
        }
    }

    private static object?[] ElementsOf(object value) => value switch
    {
        ITuple tuple => [.. Enumerable.Range(0, tuple.Length).Select(index => tuple[index])],
        IEnumerable items => [.. items.Cast<object?>()],
        _ => [],
    };

    private static Type? DefinitionOf(object value) => value.GetType().IsGenericType ? value.GetType().GetGenericTypeDefinition() : null;

    private static bool HasOrderOfCopy(object collection) => collection is IList or ITuple || InsertionOrdered.Contains(DefinitionOf(collection));

    private static bool MayLackFields(Type type) => ValueLayout.Of(type).IsOrleans || Array.Exists(type.GenericTypeArguments, MayLackFields);

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "The library itself calls both methods of a HashSet.")]
    private static void Refill(object set, object?[] elements)
    {
        var add = set.GetType().GetMethod(nameof(HashSet<>.Add))!;
        set.GetType().GetMethod(nameof(HashSet<>.Clear))!.Invoke(set, []);
        foreach (var element in elements)
        {
            add.Invoke(set, [element]);
        }
    }

    private static bool IsOrleansStruct(object? value) => value is ValueType && ValueLayout.Of(value.GetType()).IsOrleans;

    /// <summary>Whether two forms disagree on a value, beyond the kind of a time. They then cannot both have had it.</summary>
    private static bool Disagree(object? own, object? copied) => (own, copied) switch
    {
        (DateTime time, DateTime other) => time != other && time.ToUniversalTime() != other,
        (null, _) or (_, null) => own != copied,
        _ when ValueLayout.Of(own.GetType()).IsEquatable => !own.Equals(copied),
        (IEnumerable, IEnumerable) => ValueLayout.ItemsOf(own) is var items && ValueLayout.ItemsOf(copied) is var copies
            && (items.Count != copies.Count || (own is IList && items.Zip(copies, Disagree).Contains(true))),
        _ => false,
    };

    private void FillFields(object value, object copy)
    {
        var layout = ValueLayout.Of(copy.GetType());
        IsComplete &= layout.IsOrleans || !MayLackFields(layout.Type); // such as a KeyValuePair
        foreach (var member in layout.IsOrleans ? layout.Members : [])
        {
            var (own, copied) = (member.Get(value), member.Get(copy));
            if (member.HasId && !(IsInCommonForm(member) && Disagree(own, copied)))
            {
                Fill(own, copied);
                member.Field!.SetValue(value, own);
            }
            else if (member.HasId || (commonForm.IsEmpty && (member.LacksId || ValueLayout.IsDefault(own)))) // otherwise Orleans' hooks have computed it
            {
                member.Field!.SetValue(value, copied);
            }
        }
    }

    private bool IsInCommonForm(ValueMember member) => !member.IsHidden && !member.IsExcluded && member.Type != typeof(object)
        && commonForm.Span.IndexOf(MessagePackCodec.EncodePlain(member.Info.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name ?? member.Info.Name)) >= 0;

    private void FillValues(IDictionary map, IDictionary copies)
    {
        foreach (var key in ElementsOf(map.Keys))
        {
            IsComplete &= ValueLayout.Of(key!.GetType()) is var layout
                && (!layout.IsOrleans || Array.TrueForAll(layout.Members, static member => member.HasId));
            var own = map[key];
            Fill(own, copies.Contains(key) ? copies[key] : null);
            if (!IsOrleansStruct(own))
            {
                continue;
            }

            if (map.IsReadOnly)
            {
                IsComplete = false;
            }
            else
            {
                map[key] = own; // only the boxed copy of the struct was filled
            }
        }
    }

    private void FillElements(object collection, object?[] elements, object?[] copies)
    {
        if (elements.Length != copies.Length || !HasOrderOfCopy(collection))
        {
            IsComplete &= !elements.Any(static element => element is not null && MayLackFields(element.GetType()));
            return;
        }

        for (var i = 0; i < elements.Length; i++)
        {
            Fill(elements[i], copies[i]);
            if (!IsOrleansStruct(elements[i]))
            {
                continue;
            }

            if (collection is IList { IsReadOnly: false } list)
            {
                list[i] = elements[i];
            }
            else
            {
                IsComplete = false;
            }
        }

        if (DefinitionOf(collection) == typeof(HashSet<>))
        {
            Refill(collection, elements); // their hash codes may have changed
        }
    }
}
