using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using Gossip.Codecs;

namespace Gossip.Messaging;

/// <summary>
/// Completes a value that Orleans has deserialized with the fields that Orleans does not write. They come from a copy of the value that was read from
/// MessagePack. That copy has no cycles, so the recursion ends.
/// </summary>
internal sealed class MemberFiller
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
            case (IEnumerable, _) when IsDefault(value) || IsDefault(copy): // an ImmutableArray without an array cannot be read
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

    private static bool MayLackFields(Type type) => OrleansFields.Of(type).Length > 0 || Array.Exists(type.GenericTypeArguments, MayLackFields);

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

    private static bool IsOrleansStruct(object? value) => value is ValueType && OrleansFields.Of(value.GetType()).Length > 0;

    [UnconditionalSuppressMessage("Trimming", "IL2072", Justification = "A structure needs no constructor.")]
    private static bool IsDefault(object? value) =>
        value is null || (value is ValueType && value.Equals(RuntimeHelpers.GetUninitializedObject(value.GetType())));

    private void FillFields(object value, object copy)
    {
        var fields = OrleansFields.Of(copy.GetType());
        IsComplete &= fields.Length > 0 || !MayLackFields(copy.GetType()); // such as a KeyValuePair
        foreach (var (field, _, role) in fields)
        {
            var own = field.GetValue(value);
            if (role == FieldRole.Carried)
            {
                Fill(own, field.GetValue(copy));
                field.SetValue(value, own);
            }
            else if (role == FieldRole.WithoutId || IsDefault(own)) // otherwise Orleans' activator or hooks have computed it
            {
                field.SetValue(value, field.GetValue(copy));
            }
        }
    }

    private void FillValues(IDictionary map, IDictionary copies)
    {
        foreach (var key in ElementsOf(map.Keys))
        {
            IsComplete &= OrleansFields.AreAllCarried(key!.GetType());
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
