namespace Gossip;

/// <summary>
/// Thrown when an increment fails because the entry is not a whole number, or the sum would be outside the range of <see cref="long"/>. Nothing was changed.
/// </summary>
public sealed class StoreNumberException : GossipException
{
    /// <summary>Creates the exception.</summary>
    public StoreNumberException(IReadOnlyList<string> keys)
        : base($"Cannot increment '{string.Join("' or '", keys)}': its value is not a whole number, or the sum would be out of range. "
            + "Write a number first, or use another key.")
    {
    }
}
