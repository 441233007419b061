using System.Text;

namespace Gossip.Tables;

/// <summary>Rejects keys and rows that no table can hold, before anything is sent.</summary>
internal static class TableChecks
{
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <exception cref="ArgumentException">The key is empty, or not valid Unicode text.</exception>
    /// <exception cref="TableLimitException">The key is too long.</exception>
    public static void ValidateKey(string key)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        var bytes = 0;
        try
        {
            bytes = StrictUtf8.GetByteCount(key);
        }
        catch (EncoderFallbackException e)
        {
            throw new ArgumentException(
                "The key is not valid Unicode text, because it contains half of a surrogate pair. Use whole characters.", nameof(key), e);
        }

        // Invalid UTF-8 is decoded as U+FFFD, so nodes treat a received key that contains this character as damaged.
        if (key.Contains('\uFFFD', StringComparison.Ordinal))
        {
            throw new ArgumentException("The key contains the replacement character U+FFFD, which marks damaged text. Remove it from the key.", nameof(key));
        }

        if (key == TableState.HiddenKey)
        {
            throw new ArgumentException($"The key '{key}' is reserved for the locks and the key-value store. Use another key.", nameof(key));
        }

        if (bytes > TableLimits.MaxKeyBytes)
        {
            throw new TableLimitException("The key's length in bytes", bytes, TableLimits.MaxKeyBytes, "Use a shorter key.");
        }
    }

    /// <exception cref="TableLimitException">The row is too large.</exception>
    public static void ValidateRow(ReadOnlyMemory<byte> value)
    {
        if (value.Length > TableLimits.MaxRowBytes)
        {
            throw new TableLimitException(
                "The row's size in bytes",
                value.Length,
                TableLimits.MaxRowBytes,
                "Store less in the row. The table is for small data on which all members must agree.");
        }
    }
}
