using System.ComponentModel;
using Gossip.Hosting;

namespace Gossip;

/// <summary>A library's configuration section, with the formats of the section <c>Gossip</c>. Invalid values are reported together after the reading.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class GossipSection
{
    private readonly OptionSection _section;

    internal GossipSection(OptionSection section) => _section = section;

    /// <summary>Reads a number of bytes, such as <c>256MiB</c>.</summary>
    /// <param name="key">The name of the option.</param>
    /// <returns>The value, or null if it is missing or invalid.</returns>
    public long? Size(string key)
    {
        long? result = null;
        _section.Size<long>(key, value => result = value);
        return result;
    }

    /// <summary>Reads a duration, such as <c>10s</c>.</summary>
    /// <param name="key">The name of the option.</param>
    /// <returns>The value, or null if it is missing or invalid.</returns>
    public TimeSpan? Time(string key)
    {
        TimeSpan? result = null;
        _section.Duration(key, value => result = value);
        return result;
    }

    /// <summary>Reads a whole number.</summary>
    /// <param name="key">The name of the option.</param>
    /// <returns>The value, or null if it is missing or invalid.</returns>
    public int? Number(string key)
    {
        int? result = null;
        _section.Number<int>(key, value => result = value);
        return result;
    }

    /// <summary>Reads a flag, such as <c>true</c> or <c>off</c>.</summary>
    /// <param name="key">The name of the option.</param>
    /// <returns>The value, or null if it is missing or invalid.</returns>
    public bool? Flag(string key)
    {
        bool? result = null;
        _section.Flag(key, value => result = value);
        return result;
    }

    /// <summary>Reads text, without surrounding spaces and quotation marks.</summary>
    /// <param name="key">The name of the option.</param>
    /// <returns>The value, or null if it is missing or invalid.</returns>
    public string? Text(string key)
    {
        string? result = null;
        _section.Text(key, value => result = value);
        return result;
    }
}
