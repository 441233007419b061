namespace Gossip;

/// <summary>Thrown when a string is not a valid tag expression. The message quotes the string, and gives the error and its position.</summary>
public sealed class TagExpressionException : GossipException
{
    /// <summary>Creates the exception without a message.</summary>
    public TagExpressionException()
    {
    }

    /// <summary>Creates the exception with a message.</summary>
    /// <param name="message">What is wrong with the expression.</param>
    public TagExpressionException(string message)
        : base(message)
    {
    }

    /// <summary>Creates the exception with a message and its cause.</summary>
    /// <param name="message">What is wrong with the expression.</param>
    /// <param name="innerException">The cause.</param>
    public TagExpressionException(string message, Exception? innerException)
        : base(message, innerException)
    {
    }

    internal TagExpressionException(string expression, int position, string found)
        : base($"'{expression}' is not a tag expression: at position {position}, the parser found {found}. "
            + "Write tags joined by & (both), | (either) and ! (not), as in: web & !canary | admin.") =>
        Position = position;

    /// <summary>The position of the error, as the number of characters before it.</summary>
    public int Position { get => Get(0); private init => Set(value); }
}
