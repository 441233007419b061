namespace Gossip.Primitives;

/// <summary>
/// Remembers which of a sender's latest sequence numbers were seen: a bitmap that slides with the highest number (RFC 6479). Numbers can arrive in any order,
/// and can have gaps. A number below the window counts as seen, because dropping a late message is better than accepting a duplicate. Not thread-safe.
/// </summary>
/// <param name="size">The count of numbers, down from the highest, that the window remembers. A multiple of 64.</param>
internal sealed class SequenceWindow(int size)
{
    private const int WordBits = 64;

    private readonly ulong[] _words = new ulong[(size / WordBits) + 1]; // one more, because the newest word is only partly in use

    public ulong Highest { get; private set; }

    /// <summary>Marks a number as seen. Returns true when it was new.</summary>
    public bool TryMark(ulong number)
    {
        if (number > Highest)
        {
            Slide(number);
        }
        else if (IsMarked(number))
        {
            return false;
        }

        WordOf(number) |= BitOf(number);
        return true;
    }

    /// <summary>Whether a number was seen or is below the window.</summary>
    public bool IsMarked(ulong number) => IsTooOld(number) || (number <= Highest && (WordOf(number) & BitOf(number)) != 0);

    /// <summary>Whether a number is below the window, so that it is unknown whether it was seen.</summary>
    public bool IsTooOld(ulong number) => number <= Highest && Highest - number >= (ulong)size;

    private static ulong BitOf(ulong number) => 1UL << (int)(number % WordBits);

    private ref ulong WordOf(ulong number) => ref _words[number / WordBits % (ulong)_words.Length];

    private void Slide(ulong number)
    {
        var wordsToClear = Math.Min((number / WordBits) - (Highest / WordBits), (ulong)_words.Length);
        for (var i = 0UL; i < wordsToClear; i++)
        {
            WordOf(number - (i * WordBits)) = 0;
        }

        Highest = number;
    }
}
