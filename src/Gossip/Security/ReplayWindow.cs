namespace Gossip.Security;

/// <summary>
/// Remembers which of a sender's latest packet counters were seen: a bitmap that slides with the highest counter (RFC 6479). Counters can arrive in any
/// order. They also have gaps, because a sender uses one counter for all its receivers. Not thread-safe.
/// </summary>
internal sealed class ReplayWindow
{
    private const int WordBits = 64;

    private readonly ulong[] _words;
    private readonly int _size;
    private ulong _highest;

    /// <param name="size">The number of counters, down from the highest, that the window remembers. A multiple of 64.</param>
    public ReplayWindow(int size)
    {
        _size = size;
        _words = new ulong[(size / WordBits) + 1]; // one more, because the newest word is only partly in use
    }

    /// <summary>Marks a counter as seen. Returns false if it is already marked, or is too old for the window.</summary>
    public bool TryMark(ulong counter)
    {
        if (counter > _highest)
        {
            Slide(counter);
        }
        else if (_highest - counter >= (ulong)_size)
        {
            return false;
        }

        ref var word = ref _words[Index(counter)];
        var bit = 1UL << (int)(counter % WordBits);
        var isNew = (word & bit) == 0;
        word |= bit;
        return isNew;
    }

    private int Index(ulong counter) => (int)(counter / WordBits % (ulong)_words.Length);

    private void Slide(ulong counter)
    {
        var wordsToClear = Math.Min((counter / WordBits) - (_highest / WordBits), (ulong)_words.Length);
        for (var i = 0UL; i < wordsToClear; i++)
        {
            _words[Index(counter - (i * WordBits))] = 0;
        }

        _highest = counter;
    }
}
