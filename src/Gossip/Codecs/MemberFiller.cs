using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Gossip.Codecs;

/// <summary>Gives a value that Orleans has read the fields that only its copy from MessagePack has. That copy is a tree, so the walk ends.</summary>
internal sealed class MemberFiller
{
    /// <summary>False if the value has objects that cannot be changed in place, such as those in a set.</summary>
    public bool IsComplete { get; private set; } = true;

    /// <summary>Changes <paramref name="value"/>. For a struct, that is its box.</summary>
    public void Fill(object? value, object? copy)
    {
        switch (value, copy)
        {
            case (null or string or byte[], _) or (_, null):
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

    private static bool IsOwnStruct(object? value) => value is ValueType && OrleansFields.Of(value.GetType()).Length > 0;

    [UnconditionalSuppressMessage("Trimming", "IL2072", Justification = "A structure needs no constructor.")]
    private static bool IsDefault(object? value) =>
        value is null || (value is ValueType && value.Equals(RuntimeHelpers.GetUninitializedObject(value.GetType())));

    private void FillFields(object value, object copy)
    {
        var fields = OrleansFields.Of(copy.GetType());
        IsComplete &= fields.Length > 0 || !copy.GetType().IsGenericType; // such as a KeyValuePair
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
            if (IsOwnStruct(own) && !map.IsReadOnly)
            {
                map[key] = own;
            }

            IsComplete &= !(IsOwnStruct(own) && map.IsReadOnly);
        }
    }

    private void FillElements(object collection, object?[] elements, object?[] copies)
    {
        // Other collections may have another order than their copy, or depend on the hash codes of their elements.
        if (collection is not (IList or ITuple) || elements.Length != copies.Length)
        {
            IsComplete = false;
            return;
        }

        for (var i = 0; i < elements.Length; i++)
        {
            Fill(elements[i], copies[i]);
            if (IsOwnStruct(elements[i]) && collection is IList { IsReadOnly: false } list)
            {
                list[i] = elements[i];
            }
            else
            {
                IsComplete &= !IsOwnStruct(elements[i]);
            }
        }
    }
}
