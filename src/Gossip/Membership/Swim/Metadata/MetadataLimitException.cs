namespace Gossip;

/// <summary>Thrown when a change would make a node's tags and metadata exceed a limit. The change is not applied.</summary>
public sealed class MetadataLimitException : GossipException
{
    /// <summary>Creates the exception.</summary>
    public MetadataLimitException(string quantity, int actual, int maximum, string remedy)
        : base($"{quantity} would be {actual}, but the limit is {maximum}. {remedy}")
    {
        Actual = actual;
        Maximum = maximum;
    }

    /// <summary>The size or count that the refused change would have produced, in the unit that the message names.</summary>
    public int Actual { get => Get(0); private init => Set(value); }

    /// <summary>The limit, in the same unit as <see cref="Actual"/>.</summary>
    public int Maximum { get => Get(0); private init => Set(value); }
}
