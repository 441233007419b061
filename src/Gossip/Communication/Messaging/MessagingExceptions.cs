using Gossip.Messaging;
using Gossip.Primitives;

namespace Gossip;

/// <summary>Thrown when a message type number or a registration is not valid. The exception message says what to change.</summary>
public sealed class MessageTypeException : GossipException
{
    /// <summary>Creates the exception.</summary>
    public MessageTypeException(string message, Exception? innerException = null)
        : base(message, innerException)
    {
    }
}

/// <summary>Thrown when a message exceeds a limit. Nothing was sent. The exception message names the limit.</summary>
public sealed class MessageTooLargeException : GossipException
{
    /// <summary>Creates the exception.</summary>
    public MessageTooLargeException(string message)
        : base(message)
    {
    }
}

/// <summary>Thrown when the node is stopping or stopped, and accepts no new work.</summary>
public sealed class GossipStoppedException : GossipException
{
    /// <summary>Creates the exception.</summary>
    public GossipStoppedException()
        : base("The node is shutting down, and cannot send messages.")
    {
    }
}

/// <summary>Thrown by <see cref="SendResult.EnsureHandled"/>. Some targets may have handled the message.</summary>
public sealed class GossipSendException : GossipException
{
    /// <summary>Creates the exception.</summary>
    public GossipSendException(string message)
        : base(message)
    {
    }
}

/// <summary>The base class of the exceptions for a request that could not be delivered, or that failed at its target.</summary>
public abstract class RequestException : GossipException
{
    private protected RequestException(NodeInstance target, string message)
        : base(message) => Target = target;

    /// <summary>The target of the request. If its id is not in the cluster view, the generation is 0.</summary>
    public NodeInstance Target { get => ExceptionText.ToInstance(Get("")); private init => Set(ExceptionText.Of(value)); }
}

/// <summary>Thrown when the remote handler threw.</summary>
public sealed class RemoteHandlerException : RequestException
{
    /// <summary>Creates the exception.</summary>
    public RemoteHandlerException(NodeInstance target, string remoteType, string remoteMessage)
        : base(target, FailureReasons.Read(remoteMessage) == FailureReason.Unreadable
            ? $"{target} could not read the request. {remoteMessage}"
            : $"The handler on {target} failed with {remoteType}: {remoteMessage}")
    {
        RemoteType = remoteType;
        RemoteMessage = remoteMessage;
    }

    /// <summary>The full name of the remote exception's type, shortened to 256 bytes of UTF-8.</summary>
    public string RemoteType { get => Get(""); private init => Set(value); }

    /// <summary>The message of the remote exception, shortened to 2048 bytes of UTF-8.</summary>
    public string RemoteMessage { get => Get(""); private init => Set(value); }
}

/// <summary>Thrown when the other node has no handler for requests or streams of this type.</summary>
public sealed class NoHandlerException : RequestException
{
    /// <summary>Creates the exception.</summary>
    public NoHandlerException(NodeInstance target, int type)
        : base(
            target,
            $"{target} has no request handler for message type {Messaging.MessageTypeNames.Describe(type)}. Add the handler before that node starts, and "
            + (type > MessageTypeNumber.Max ? "check the type's name." : "check the type number.")) =>
        Type = type;

    internal NoHandlerException(NodeInstance target, int type, string verb)
        : base(target, $"{target} has no {verb} handler for type {type}. Add the handler before that node starts, and check the type number.") => Type = type;

    /// <summary>The type number.</summary>
    public int Type { get => Get(0); private init => Set(value); }
}

/// <summary>
/// Thrown when a request is refused: one of the two nodes is overloaded or stopping, the target restarted, or a payload cannot be read. The handler has not
/// run, unless the nodes have different size limits or codecs, and this node rejects the reply. See also <see cref="UnknownEncodingException"/>.
/// </summary>
public class RequestRefusedException : RequestException
{
    /// <summary>Creates the exception.</summary>
    public RequestRefusedException(NodeInstance target, string? reason)
        : base(target, $"The request to {target} was refused: {reason}{FailureReasons.Read(reason) switch
        {
            FailureReason.Restarted => " (the node has restarted). Send the request again.",
            FailureReason.Stopping => ". Send the request to another node, or try again later.",
            _ => "",
        }}") => Reason = FailureReasons.Read(reason);

    /// <summary>A copy that came from another process has no reason.</summary>
    internal FailureReason Reason { get; }
}

/// <summary>
/// Thrown when one of the two nodes lacks a codec or compressor that the other node used. The exception message gives the number of the codec or compressor,
/// and says what to do.
/// </summary>
public sealed class UnknownEncodingException : RequestRefusedException
{
    /// <summary>Creates the exception.</summary>
    public UnknownEncodingException(NodeInstance target, string reason)
        : base(target, reason)
    {
    }
}

/// <summary>Thrown when no reply arrived in time. The request may have been handled.</summary>
public sealed class RequestTimeoutException : RequestException
{
    /// <summary>Creates the exception.</summary>
    public RequestTimeoutException(NodeInstance target, TimeSpan timeout)
        : base(target, $"{target} did not reply within {timeout}. It may have handled the request. If it needs more time, raise the Timeout option. "
            + $"{Messaging.Answer.SlowHandlerHint}.")
    {
    }

    internal RequestTimeoutException(NodeInstance target, TimeSpan timeout, string cause)
        : base(target, $"{target} did not reply within {timeout}. {cause}.")
    {
    }

    internal RequestTimeoutException(NodeInstance target, string silence)
        : base(target, $"{target} did not reply, and may have handled the request. {silence}") => IsOfSilentSilo = true;

    internal bool IsOfSilentSilo { get; }
}

/// <summary>Thrown when a member is unknown, could not be reached within the timeout, or has left, died or restarted.</summary>
public sealed class MemberUnreachableException : RequestException
{
    /// <summary>Creates the exception.</summary>
    public MemberUnreachableException(NodeInstance target, string? reason)
        : base(target, $"{target} cannot be reached: {reason}")
    {
    }

    internal MemberUnreachableException(string message)
        : base(default, message)
    {
    }

    /// <summary>Whether the request has certainly not left this node.</summary>
    internal bool IsUnsent { get; init; }
}
