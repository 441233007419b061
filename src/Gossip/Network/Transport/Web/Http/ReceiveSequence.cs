namespace Gossip.Transport;

/// <summary>
/// Tracks how many bytes one side of an HTTP session has received, using the offsets of the other side's <see cref="SendSequence"/>. A repeated
/// segment changes nothing.
/// </summary>
internal sealed class ReceiveSequence
{
    /// <summary>The first offset that has not arrived.</summary>
    public long Next { get; private set; }

    public bool IsEnded { get; private set; }

    private long ByteCount => IsEnded ? Next - 1 : Next;

    /// <summary>Adds a segment.</summary>
    /// <param name="offset">The offset of its first byte.</param>
    /// <param name="count">The number of its bytes.</param>
    /// <param name="isLast">Whether these are the sender's last bytes.</param>
    /// <param name="duplicateCount">The number of its leading bytes that are duplicates, because an earlier segment delivered them.</param>
    /// <returns>False if the segment leaves a gap or conflicts with the end of the stream. In that case the state is unchanged.</returns>
    public bool TryAdd(long offset, int count, bool isLast, out int duplicateCount)
    {
        var end = offset + count;
        duplicateCount = (int)Math.Clamp(ByteCount - offset, 0, count);
        var isOutOfRange = offset < 0 || offset > ByteCount;
        var passesEnd = IsEnded && end > ByteCount;
        var endsTooEarly = isLast && end < ByteCount;
        if (isOutOfRange || passesEnd || endsTooEarly)
        {
            return false;
        }

        if (!IsEnded)
        {
            Next = Math.Max(Next, end);
            if (isLast)
            {
                Next++;
                IsEnded = true;
            }
        }

        return true;
    }
}
