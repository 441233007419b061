using System.ComponentModel;
using System.Globalization;
using Gossip.Primitives;

namespace Orleans.Clustering.Gossip;

/// <summary>Reads <see cref="DeathVotes"/> from text, also for an application that uses .NET's configuration binder.</summary>
internal sealed class DeathVotesConverter : TypeConverter
{
    public const string Choices = "None, OnProof, or a timeout such as 15s";

    public static bool TryParse(string text, out DeathVotes votes)
    {
        if (TextValue.TryParseDuration(text, out var silence))
        {
            votes = DeathVotes.AfterSilence(silence);
            return true;
        }

        if (text.Equals(nameof(DeathVotes.None), StringComparison.OrdinalIgnoreCase))
        {
            votes = DeathVotes.None;
            return true;
        }

        votes = DeathVotes.OnProof;
        return text.Equals(nameof(DeathVotes.OnProof), StringComparison.OrdinalIgnoreCase);
    }

    public override bool CanConvertFrom(ITypeDescriptorContext? context, Type sourceType) => sourceType == typeof(string);

    public override object ConvertFrom(ITypeDescriptorContext? context, CultureInfo? culture, object value) =>
        value is string text && TryParse(text, out var votes) ? votes : throw new FormatException($"DeathVotes is '{value}': write {Choices}.");
}
