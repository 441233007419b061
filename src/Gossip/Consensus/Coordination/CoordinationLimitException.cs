using System.Text;
using Gossip.Coordination;

namespace Gossip;

/// <summary>
/// Thrown when a lock name, a key, a value or a transaction exceeds its limit, or a share of the store is full. Also thrown when a lock's number of permits
/// is out of range. Nothing was changed.
/// </summary>
public sealed class CoordinationLimitException : GossipException
{
    /// <summary>Creates the exception.</summary>
    public CoordinationLimitException(string subject, long size, long limit, string remedy)
        : base($"{subject} would be {size}, but the limit is {limit}. {remedy}")
    {
        Size = size;
        Limit = limit;
    }

    private CoordinationLimitException(string message)
        : base(message)
    {
    }

    /// <summary>The requested size, in the unit that the message names. It is one above the limit for a value whose serialization was stopped.</summary>
    public long Size { get => Get(0L); private init => Set(value); }

    /// <summary>The limit, in the same unit.</summary>
    public long Limit { get => Get(0L); private init => Set(value); }

    /// <summary>For a value whose whole size is unknown, because its serialization was stopped.</summary>
    internal static CoordinationLimitException Beyond(string subject, long limit, string remedy) =>
        new($"{subject} has more than {limit} bytes, which is the limit. {remedy}") { Size = limit + 1, Limit = limit };

    /// <summary>Whether a text that is not empty can be the name of a lock or the key of an entry.</summary>
    internal static bool IsValidName(string name) => Encoding.UTF8.GetByteCount(name) <= CoordinationLimits.MaxNameBytes && IsValidUnicode(name);

    /// <summary>Checks the name of a lock or the key of an entry.</summary>
    internal static string ValidateName(string name, string subject)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        if (IsValidName(name))
        {
            return name;
        }

        var size = Encoding.UTF8.GetByteCount(name);
        throw size > CoordinationLimits.MaxNameBytes
            ? new CoordinationLimitException($"The number of UTF-8 bytes in {subject}", size, CoordinationLimits.MaxNameBytes, "Use shorter text.")
            : new ArgumentException($"The text is not valid Unicode or contains U+FFFD, so it cannot be used as {subject}. Use different text.", nameof(name));
    }

    private static bool IsValidUnicode(string name) => Ascii.IsValid(name) || !name.EnumerateRunes().Contains(Rune.ReplacementChar);
}
