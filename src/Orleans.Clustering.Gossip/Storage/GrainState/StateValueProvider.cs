using System.Collections;
using System.Reflection;
using System.Runtime.CompilerServices;
using Gossip.Codecs;
using Newtonsoft.Json.Serialization;

namespace Orleans.Clustering.Gossip;

/// <summary>Gets and sets a member of a grain's state. It never lets a reader change an object that the initializers of several states share.</summary>
internal sealed class StateValueProvider : IValueProvider
{
    private readonly IValueProvider _inner;
    private readonly Action<object, object?>? _set;
    private readonly ValueMember? _backing;
    private readonly bool _isForReading;
    private readonly bool _canGet;
    private readonly ConditionalWeakTable<Type, StrongBox<object?>> _initial = [];

    public StateValueProvider(JsonProperty property, MemberInfo member, ValueMember? backing, bool isForReading)
    {
        (_inner, _backing, _isForReading, _canGet) = (property.ValueProvider!, backing, isForReading, property.Readable);
        _set = member switch
        {
            _ when property.Writable => _inner.SetValue,
            FieldInfo field => field.SetValue,
            PropertyInfo { SetMethod: not null } hidden => hidden.SetValue,
            PropertyInfo automatic when ValueMember.IsAutomatic(automatic) && backing?.Field is { } field => field.SetValue,
            _ => null,
        };
        var layout = ValueLayout.Of(property.PropertyType!);
        var mayHaveSubscribers = layout is { IsCollection: true, Type.IsInterface: false } && member is PropertyInfo { SetMethod: null };
        KeepsInitializer = !CanSet || mayHaveSubscribers || IsMadeByOwner(layout);
        IsView = !CanSet && !IsParameter(member.DeclaringType!, property.PropertyName, member.Name);
    }

    public bool CanSet => _set is not null;

    /// <summary>
    /// Whether the reader needs the object that its owner has created: there is no setter, the constructor may have subscribed to the collection, or only the
    /// owner knows the arguments for such an object.
    /// </summary>
    public bool KeepsInitializer { get; }

    /// <summary>Whether neither a setter nor a constructor takes it.</summary>
    private bool IsView { get; }

    public ValueMember? Backing => _backing;

    /// <summary>Set for a plain member of a class whose other setters have code.</summary>
    public StoredValueRestorer? StoredValueRestorer { get; set; }

    /// <summary>Whether a default is not written, because a new owner has it too.</summary>
    public bool OmitsInitialDefault { get; set; }

    /// <inheritdoc cref="InitializerInspector.HasUnstoredParts(object, object?)"/>
    public bool HasUnstoredParts { get; set; }

    /// <summary>A reader calls this for the object that it will fill. A writer leaves out the view of a queue, which a silo of 0.14 would empty.</summary>
    public object? GetValue(object target)
    {
        var value = _inner.GetValue(target);
        if (!_isForReading)
        {
            return IsView && ReadOnlyPropertyRule.IsQueueOrStack(value) ? null : value;
        }

        if (!InitializerInspector.CanBeChanged(value))
        {
            return value;
        }

        if (!CanSet && !ReadOnlyPropertyRule.IsOwnPart(target, value))
        {
            return ReadOnlyPropertyRule.CreateStandIn(value);
        }

        if (IsShared(target, value))
        {
            return Detach(target, value);
        }

        // A dictionary without a setter may be stored as a mere reference to one that was read before.
        if (CanSet || value is not IDictionary)
        {
            Empty(value);
        }

        return value;
    }

    /// <summary>A setter that checks its argument may refuse the default that its member begins with.</summary>
    public void SetValue(object target, object? value)
    {
        if (value is null or string or ValueType)
        {
            StoredValueRestorer?.Remember(target, _set!, value);
        }

        var isKeyed = value is IEnumerable and not string && Comparers.IsKeyed(value);
        if (!isKeyed && !ValueLayout.IsDefault(value))
        {
            _set!(target, value);
            return;
        }

        var initial = InitialOf(target);
        if (!RuntimeHelpers.Equals(initial, value))
        {
            _set!(target, HasComparerFor(initial, value) ? Comparers.CopyLike(initial, value!) : value);
        }
    }

    private static bool IsParameter(Type owner, params string?[] names) => owner.GetConstructors(ValueLayout.Declared)
        .SelectMany(static constructor => constructor.GetParameters())
        .Any(parameter => names.Contains(parameter.Name, StringComparer.OrdinalIgnoreCase));

    private static bool IsMadeByOwner(ValueLayout layout)
    {
        if (layout.Type is not { IsClass: true, IsAbstract: false, IsArray: false })
        {
            return false;
        }

        if (TypeOrigin.IsLibrary(layout.Type) || InitializerInspector.HasDefaultConstructor(layout.Type))
        {
            return false;
        }

        return layout.IsCollection || Array.Exists(layout.Members, static member => member.IsHiddenWithoutId);
    }

    private static bool HasComparerFor(object? initial, object? value) =>
        initial is IEnumerable && initial.GetType() == value?.GetType() && Comparers.OwnOf(initial) is not null;

    private static void Empty(object value)
    {
        if (value is IEnumerable and not (IList { IsReadOnly: true } or IDictionary { IsReadOnly: true }))
        {
            value.GetType().GetMethod(nameof(IList.Clear), [])?.Invoke(value, null);
        }
    }

    private object? InitialOf(object target)
    {
        if (_backing is not null)
        {
            return _backing.Get(target);
        }

        return _canGet ? _inner.GetValue(target) : null;
    }

    /// <summary>Whether another owner begins with the same object. Without a constructor to try, it may.</summary>
    private bool IsShared(object target, object value) =>
        !InitializerInspector.HasDefaultConstructor(target.GetType()) || _initial.GetValue(target.GetType(), FindInitial).Value == value;

    private StrongBox<object?> FindInitial(Type owner)
    {
        try
        {
            return new(_inner.GetValue(Activator.CreateInstance(owner, nonPublic: true)!));
        }
        catch (Newtonsoft.Json.JsonSerializationException)
        {
            return new(null); // the getter needs other members, so it has no initializer
        }
    }

    /// <summary>Puts an object of the owner's own in the place of a shared one.</summary>
    private object Detach(object target, object shared)
    {
        var isCollection = shared is IEnumerable;
        if (isCollection && !InitializerInspector.HasDefaultConstructor(shared.GetType()))
        {
            return shared; // it is read-only, or its owner has created it
        }

        var own = isCollection ? Comparers.CopyLike(shared, Activator.CreateInstance(shared.GetType(), nonPublic: true)!) : ShallowCopy.Of(shared);
        Empty(own);
        var holders = ValueLayout.Of(target.GetType()).Members.Where(member => member.Field == _backing?.Field || member.IsHiddenWithoutId);
        foreach (var holder in holders.Where(member => member.Get(target) == shared))
        {
            holder.Field!.SetValue(target, own);
        }

        return own;
    }
}
