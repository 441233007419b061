using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Reflection;
using System.Runtime.Serialization;
using System.Text.Json.Serialization;
using Gossip.Primitives;

namespace Gossip.Codecs;

/// <summary>
/// Converts enumerations to numbers, or for the store to names if a converter asks for those. Both forms are read. Undefined values are preserved, because
/// a newer version of the enumeration may define them.
/// </summary>
[UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Trimming keeps the members of an enumeration.")]
[UnconditionalSuppressMessage("Trimming", "IL2080", Justification = "As above. The trimmer sees the parameter as a field.")]
internal sealed class EnumConverter(Type type, bool storesNames) : MessagePackConverter
{
    private readonly MessagePackConverter _number = Scalars.Find(Enum.GetUnderlyingType(type))!;

    internal override Type Type => type;

    internal override ConverterKind ConverterKind => ConverterKind.Scalar;

    /// <summary>The names that attributes give to members, so that those can be renamed.</summary>
    private (string InSource, string Stored)[] Renamed => field ??=
    [
        .. from member in type.GetFields(BindingFlags.Public | BindingFlags.Static)
           let stored = member.GetCustomAttribute<JsonStringEnumMemberNameAttribute>()?.Name ?? member.GetCustomAttribute<EnumMemberAttribute>()?.Value
           where stored is not null
           select (member.Name, stored),
    ];

    internal override void WriteObject(ref MessagePackWriter writer, object value)
    {
        if (writer.Options.HasFlag(EncodingOptions.Stored) && (storesNames || writer.NamesEnums))
        {
            var name = value.ToString();
            writer.WriteString(Array.Find(Renamed, each => each.InSource == name).Stored ?? name);
        }
        else
        {
            _number.WriteObject(ref writer, Convert.ChangeType(value, _number.Type, CultureInfo.InvariantCulture));
        }
    }

    internal override object ReadObject(ref MessagePackReader reader)
    {
        if (!reader.IsString)
        {
            return Enum.ToObject(type, _number.ReadObject(ref reader));
        }

        var name = reader.ReadString();
        return Enum.TryParse(type, Array.Find(Renamed, each => each.Stored == name).InSource ?? name, out var value)
            ? value
            : throw reader.Error($"{type} has no member '{UntrustedText.Clean(name)}'. If that was renamed, give it this name with [JsonStringEnumMemberName]");
    }
}
