using System.Collections.Immutable;
using System.Runtime.CompilerServices;

namespace Gossip.Codecs;

/// <summary>How a copy differs.</summary>
internal enum Change
{
    Value,

    /// <summary>An object returns as another class.</summary>
    Class,

    /// <summary>The same, where it is declared as <see cref="object"/>.</summary>
    Untyped,
    Comparer,
}

/// <summary>Where and how a copy differs from its value.</summary>
internal sealed record Difference(Change Change, Type? Written = null, Type? Read = null)
{
    /// <summary>The members that lead to it, the innermost first.</summary>
    public ImmutableList<ValueMember> Path { get; private init; } = [];

    /// <summary>The innermost member that the application has declared, or null.</summary>
    public ValueMember? Member => Path.Find(IsOfApplication);

    /// <summary>The outermost type within <see cref="Member"/> that differs, and that the application cannot edit.</summary>
    public Type? Foreign => Path.TakeWhile(static member => !IsOfApplication(member))
        .Select(static member => member.Info.DeclaringType)
        .Prepend(Change == Change.Value ? Written : null)
        .OfType<Type>()
        .LastOrDefault(static type => !TypeOrigin.IsEditable(type) && !IsCarrier(type));

    public Difference Within(ValueMember member) => this with { Path = Path.Add(member) };

    /// <summary>Names the member and what happens to it. It shows no value, because that may be a secret.</summary>
    public string Describe(Type root)
    {
        var name = Member?.ToString() ?? TypeNames.InSource(root);
        return Change switch
        {
            _ when Foreign is { } foreign => $"{name} would lose the content of its {TypeNames.InSource(foreign)}.",
            Change.Class when Read is null => $"{name} has a {TypeNames.InSource(Written!)}, which would return as null.",
            Change.Class or Change.Untyped => $"{name} has a {TypeNames.InSource(Written!)}, which would return as a {TypeNames.InSource(Read!)}.",
            Change.Comparer => $"{name} would lose its comparer.",
            _ => $"{name} would not return equal.",
        };
    }

    private static bool IsOfApplication(ValueMember member) => TypeOrigin.IsEditable(member.Info.DeclaringType!);

    /// <summary>Each codec can write these, so another part of the value is the cause.</summary>
    private static bool IsCarrier(Type type) => ValueLayout.Of(type) switch
    {
        { IsPair: true } => true,
        { IsCollection: true } when TypeOrigin.IsOfFramework(type) => true,
        _ => ValueLayout.IsScalar(type) || type.IsAssignableTo(typeof(ITuple)),
    };
}
