using Gossip.Hosting;

namespace Gossip;

/// <summary>A library's configuration section, with the formats of the section <c>Gossip</c>. Invalid values are reported together after the reading.</summary>
internal sealed class GossipSection
{
    private readonly OptionSection _section;

    internal GossipSection(OptionSection section) => _section = section;

    /// <summary>Reads a number of bytes, such as <c>256MiB</c>.</summary>
    /// <param name="key">The name of the option.</param>
    /// <returns>The value, or null if it is missing or invalid.</returns>
    public long? Size(string key) => Read<long>(key, _section.Size);

    /// <summary>Reads a duration, such as <c>10s</c>.</summary>
    /// <param name="key">The name of the option.</param>
    /// <returns>The value, or null if it is missing or invalid.</returns>
    public TimeSpan? Time(string key) => Read<TimeSpan>(key, _section.Duration);

    /// <summary>Reads a whole number.</summary>
    /// <param name="key">The name of the option.</param>
    /// <returns>The value, or null if it is missing or invalid.</returns>
    public int? Number(string key) => Read<int>(key, _section.Number);

    /// <summary>Reads a flag, such as <c>true</c> or <c>off</c>.</summary>
    /// <param name="key">The name of the option.</param>
    /// <returns>The value, or null if it is missing or invalid.</returns>
    public bool? Flag(string key) => Read<bool>(key, _section.Flag);

    /// <summary>Reads text, without surrounding spaces and quotation marks.</summary>
    /// <param name="key">The name of the option.</param>
    /// <returns>The value, or null if it is missing or invalid.</returns>
    public string? Text(string key)
    {
        string? result = null;
        _section.Text(key, value => result = value);
        return result;
    }

    private static T? Read<T>(string key, Action<string, Action<T>> read)
        where T : struct
    {
        T? result = null;
        read(key, value => result = value);
        return result;
    }
}
