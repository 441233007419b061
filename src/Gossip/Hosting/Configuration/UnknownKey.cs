using Microsoft.Extensions.Configuration;

namespace Gossip.Hosting;

/// <summary>A configuration key that matches no option.</summary>
/// <param name="Path">The key with its sections.</param>
/// <param name="Nearest">The path of the option that it probably means, or null.</param>
/// <param name="IsMistake">Whether it is that option, mistyped or in the wrong section. Another key may be a later version's, or the user's.</param>
internal sealed record UnknownKey(string Path, string? Nearest, bool IsMistake)
{
    public const string Cure = "Correct or remove it, or move it out of this section if it is your own.";

    /// <summary>Whether the key is how JSON's users write a comment.</summary>
    public bool IsComment => IsCommentName(ConfigurationPath.GetSectionKey(Path));

    public string Suggestion => Nearest is null ? "" : $" Did you mean {Nearest}?";

    /// <summary>Judges a key that the reader of its section has not asked for.</summary>
    /// <param name="key">The key.</param>
    /// <param name="siblings">The paths of the options in its section.</param>
    /// <param name="optionsPath">The section that has the node's options, for a key that belongs there.</param>
    /// <param name="isShared">Whether another library may have keys in the section, so that a common word says nothing.</param>
    public static UnknownKey Evaluate(IConfigurationSection key, IEnumerable<string> siblings, string optionsPath, bool isShared = false)
    {
        var nearest = siblings.MinBy(path => SpellingSuggestion.Distance(key.Key, ConfigurationPath.GetSectionKey(path)));
        var name = ConfigurationPath.GetSectionKey(nearest) ?? "";
        if (IsCommentName(key.Key))
        {
            return new(key.Path, Nearest: null, IsMistake: false);
        }

        if (OptionPaths.FindMisplaced(key) is var (misplaced, option))
        {
            return new(misplaced, ConfigurationPath.Combine(optionsPath, option), IsMistake: MustBeOurs(misplaced));
        }

        return new(key.Path, SpellingSuggestion.IsNear(key.Key, name) ? nearest : null, SpellingSuggestion.Resembles(key.Key, name) && MustBeOurs(key.Path));

        bool MustBeOurs(string path) => !isShared || SpellingSuggestion.IsDistinctive(ConfigurationPath.GetSectionKey(path));
    }

    public static bool IsCommentName(string name) => name is ['/' or '#' or '_', ..];

    public override string ToString() =>
        IsMistake ? $"{Path} is not an option.{Suggestion} {Cure}" : $"{Path} is not an option, and has no effect.{Suggestion}";
}
