using System.Runtime.CompilerServices;

namespace Gossip;

/// <summary>The base class of the library's own exceptions. The message says what went wrong and what to change.</summary>
public class GossipException : Exception
{
    /// <summary>Creates an exception without a message.</summary>
    public GossipException()
    {
    }

    /// <summary>Creates an exception.</summary>
    /// <param name="message">What went wrong and what to change.</param>
    public GossipException(string message)
        : base(message)
    {
    }

    /// <summary>Creates an exception with its cause.</summary>
    /// <param name="message">What went wrong and what to change.</param>
    /// <param name="innerException">The cause.</param>
    public GossipException(string message, Exception? innerException)
        : base(message, innerException)
    {
    }

    /// <summary>Reads a property. The result is <paramref name="missing"/> if the exception comes from a version that does not send the property.</summary>
    private protected T Get<T>(T missing, [CallerMemberName] string property = "") => Data[property] is T value ? value : missing;

    /// <summary>Keeps a property in <see cref="Exception.Data"/>, because Orleans passes that to a grain's caller, but no fields.</summary>
    /// <remarks>The value must be a string, bool, int or long, which a caller without this library can read.</remarks>
    private protected void Set(object? value, [CallerMemberName] string property = "") => Data[property] = value;
}
