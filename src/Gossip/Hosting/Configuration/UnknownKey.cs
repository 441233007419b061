namespace Gossip.Hosting;

/// <summary>A configuration key that matches no option.</summary>
/// <param name="Path">The key with its sections.</param>
/// <param name="Nearest">The path of the option that it probably means, or null.</param>
internal sealed record UnknownKey(string Path, string? Nearest)
{
    public string Suggestion => Nearest is null ? "" : $" Did you mean {Nearest}?";

    public override string ToString() => $"{Path} is not an option, and has no effect.{Suggestion}";
}
