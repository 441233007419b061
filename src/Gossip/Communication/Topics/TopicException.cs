using Gossip.Messaging;
using Gossip.Topics;

namespace Gossip;

/// <summary>Thrown when a string is not a valid topic or pattern. The message quotes the string, and gives the error and its position.</summary>
public sealed class TopicException : GossipException
{
    /// <summary>Creates the exception without a message.</summary>
    public TopicException()
    {
    }

    /// <summary>Creates the exception with a message.</summary>
    /// <param name="message">What is wrong.</param>
    public TopicException(string message)
        : base(message)
    {
    }

    /// <summary>Creates the exception with a message and its cause.</summary>
    /// <param name="message">What is wrong.</param>
    /// <param name="innerException">The cause.</param>
    public TopicException(string message, Exception? innerException)
        : base(message, innerException)
    {
    }

    internal TopicException(string text, int position, string problem, bool isPattern)
        : base($"Not a valid {(isPattern ? "topic pattern" : "topic")}: '{MessageLimits.Truncate(text, TopicLimits.MaxTopicBytes)}' has {problem} at position "
            + $"{position}. Write levels separated by dots, as in orders.eu.created"
            + (isPattern ? ", with * for any one level and > for one or more levels at the end, as in orders.*.created or orders.>." : ".")) =>
        Position = position;

    /// <summary>The position of the error, as the number of characters before it.</summary>
    public int Position { get => Get(0); private init => Set(value); }
}
