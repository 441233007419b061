using Gossip.Codecs;

namespace Gossip.Messaging;

/// <summary>What a silo gets if it reads only the common form of a value.</summary>
internal enum CommonReading
{
    Same,

    /// <summary>The same value only with <see cref="DefaultComparers"/>, which older silos do not use.</summary>
    SameWithDefaultComparers,

    /// <summary>Another value, such as one with a time in UTC, or an error.</summary>
    Changed,
}

/// <summary>What the writer of an entry knows of its value.</summary>
/// <param name="Bundle">The value in both forms.</param>
/// <param name="SharedBytes">The size of the texts that both forms have.</param>
/// <param name="ReadCommon">Tries the common form. That costs as much as writing the value, so the rule asks only where the answer matters.</param>
internal readonly record struct ValueFacts(PayloadBundle Bundle, int SharedBytes, Func<PayloadBundle, CommonReading> ReadCommon)
{
    /// <summary>A smaller gain is not worth a layout that some readers know only in part.</summary>
    public const int MinSharedBytes = 256;

    /// <summary>A second form of at most this part of the first is kept however full the store is.</summary>
    private const int NegligiblePart = 32;

    public bool HasLongTexts => SharedBytes >= MinSharedBytes;

    public bool IsSecondFormNegligible => (Bundle.Orleans.Length - SharedBytes) * NegligiblePart <= Bundle.Common.Size;
}
