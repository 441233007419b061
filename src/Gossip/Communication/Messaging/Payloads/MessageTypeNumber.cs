using Gossip.Messaging;

namespace Gossip;

/// <summary>The ranges of message type numbers.</summary>
public static class MessageTypeNumber
{
    /// <summary>The first number for other libraries that build on this library: 64. Lower numbers are reserved. Our own packages use 119 to 126.</summary>
    public const int FirstLibrary = 64;

    /// <summary>The number of a publication whose type is not registered: 127. Do not give it to a type of your own.</summary>
    public const int Unregistered = 127; // the oldest peers refuse publications with a number below FirstLibrary

    /// <summary>The first number for applications: 128.</summary>
    public const int FirstUser = 128;

    /// <summary>The highest number that you can choose: 65535. The numbers of <see cref="FromName"/> are higher.</summary>
    public const int Max = 65535;

    /// <summary>The one reserved number whose messages are the application's: they carry its publications, and its requests to topics.</summary>
    internal const int Publication = 18;

    /// <summary>These renew the cache's leases five times a second. They get no spans, and nothing moves their handler to the thread pool.</summary>
    internal const int CacheStatus = 120;

    /// <summary>The cache's reads and writes. Only the caller traces them, so that they never wait for the owner's thread pool.</summary>
    internal const int CacheCall = 125;

    private const int FirstOfOwnPackages = 119;

    /// <summary>Gets the number that stands for a name. Messages, requests and replies can use it, but topics and streams cannot.</summary>
    /// <param name="name">The name, which is case-sensitive. A type without a registration has its full name, or that of Orleans' <c>[Alias]</c>.</param>
    /// <returns>A number above <see cref="Max"/>, which is the same in every process.</returns>
    /// <exception cref="MessageTypeException">This process has used another name with the same number.</exception>
    public static int FromName(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return MessageTypeNames.NumberOf(name);
    }

    /// <summary>Whether a type is the application's. Only its messages pass the message host, and follow Orleans' membership.</summary>
    internal static bool IsApplication(int number) => number >= Unregistered;

    /// <summary>Whether a message can reach a handler of the application. A subscription gets publications of any type, which the sender chooses.</summary>
    internal static bool IsForApplication(int number, string? topic) => topic is not null || IsApplication(number);

    /// <summary>Whether a type belongs to this library or its packages, and not to the application or another library.</summary>
    internal static bool IsBuiltIn(int number) => number is < FirstLibrary or (>= FirstOfOwnPackages and < Unregistered);

    internal static int CheckedOrNamed(int number) => number >= MessageTypeNames.First ? number : Checked(number);

    /// <summary>Returns the number, or throws if it is reserved or out of range.</summary>
    internal static int Checked(int number) => number is >= FirstLibrary and <= Max
        ? number
        : throw new MessageTypeException(
            $"{number} cannot be a message type. Choose a number from {FirstUser} to {Max} (libraries may start at {FirstLibrary}). "
            + "Lower numbers are reserved.");
}
