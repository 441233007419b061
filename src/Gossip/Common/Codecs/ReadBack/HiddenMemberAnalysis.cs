using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace Gossip.Codecs;

/// <summary>What a type hides from a storage, by converters that may encrypt and by attributes. A form that ignores them would show it.</summary>
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "Members that were removed by trimming are not written.")]
internal sealed class HiddenMemberAnalysis
{
    private readonly Type _type;
    private readonly bool _hasConverter;
    private readonly ValueMember? _withheldWithId;

    public HiddenMemberAnalysis(ValueLayout layout)
    {
        MemberInfo[] all =
        [
            layout.Type,
            .. layout.Type.GetMembers(BindingFlags.Instance | BindingFlags.Public).Where(static member => !SerializerAttributes.IsExcluded(member)),
        ];
        _type = layout.Type;
        var withoutOwn = all.Where(static member => SerializerAttributes.JsonConverter(member) is null);
        HasOnlyOtherConverter = withoutOwn.Select(SerializerAttributes.OtherConverter).Any(SerializerAttributes.MayHide);
        _hasConverter = HasOnlyOtherConverter || all.Select(SerializerAttributes.JsonConverter).Any(SerializerAttributes.MayHide);
        _withheldWithId = layout.Members.Where(static member => member.HasId).FirstOrDefault(static member => SerializerAttributes.IsWithheld(member.Info));
    }

    /// <summary>Whether the type or a member has a converter of Newtonsoft.Json, and none of System.Text.Json.</summary>
    public bool HasOnlyOtherConverter { get; }

    private string DeclareHarmless =>
        $"So the store would have its plain text. If the converter hides nothing, call MessageTypes.DeclareConverterHarmless<{TypeNames.InSource(_type)}>().";

    /// <summary>Gets the error for the first type that would reveal something, or null.</summary>
    public static PayloadException? FindFirst(IEnumerable<ValueLayout> layouts, Func<ValueLayout, string?> find) =>
        layouts.Select(find).OfType<string>().Select(static leak => new PayloadException(leak)).FirstOrDefault();

    /// <summary>Says what an entry would reveal that is written by name, or returns null.</summary>
    public string? FindByName(IReadOnlySet<Type> harmless)
    {
        if (!HasOnlyOtherConverter || harmless.Contains(_type))
        {
            return null;
        }

        return $"{_type.Name} has a converter of Newtonsoft.Json, which the store does not use. {DeclareHarmless} Otherwise add one of System.Text.Json.";
    }

    /// <summary>Says what an entry in Orleans' form would reveal, or returns null.</summary>
    /// <param name="harmless">The types whose converters hide nothing.</param>
    /// <param name="isConverted">Whether the JSON options have a converter for the type.</param>
    public string? FindInOrleansForm(IReadOnlySet<Type> harmless, bool isConverted)
    {
        if (_withheldWithId is not null)
        {
            return $"{_withheldWithId} is left out of grain storage, but has an [Id], so the store would have it. Remove the [Id], or add [JsonInclude].";
        }

        var mayHide = _hasConverter || isConverted;
        if (!mayHide || harmless.Contains(_type))
        {
            return null;
        }

        return $"{_type.Name} has a JSON converter, which Orleans' serializer does not use. {DeclareHarmless} "
            + "Otherwise store that part under a key of its own.";
    }
}
