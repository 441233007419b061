using System.Buffers;
using Gossip.Primitives;
using Gossip.Swim;

namespace Gossip.Runtime;

internal enum PumpItemKind
{
    /// <summary>Makes the pump run, so that it checks the engine's deadline.</summary>
    Wake,
    Packet,
    Undeliverable,

    /// <summary>Like <see cref="Undeliverable"/>, but the peer's host reported that no process listens on the port.</summary>
    Refused,

    /// <summary>Like <see cref="Refused"/>, for a dial that only messages or streams waited for.</summary>
    DataRefused,
    Disconnected,

    /// <summary>A connection was closed without an error.</summary>
    Closed,
    SendFailed,

    /// <summary>Users' datagrams were sent to an endpoint.</summary>
    DatagramsUsed,
    Call,
}

/// <summary>An entry in the queue of the pump. The pump is the processing loop that runs the membership engine.</summary>
internal readonly record struct PumpItem(PumpItemKind Kind)
{
    public NodeEndpoint Endpoint { get; init; }

    public long ConnectionId { get; init; }

    public byte[]? Buffer { get; init; }

    public int Length { get; init; }

    public PumpCall? Call { get; init; }

    /// <summary>The reason why a frame was undeliverable.</summary>
    public Exception? Error { get; init; }

    /// <summary>Creates an item with a copy of a packet in rented memory.</summary>
    public static PumpItem FromPacket(in NodeEndpoint endpoint, long connectionId, ReadOnlySpan<byte> packet)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(packet.Length);
        packet.CopyTo(buffer);
        return new PumpItem(PumpItemKind.Packet) { Endpoint = endpoint, ConnectionId = connectionId, Buffer = buffer, Length = packet.Length };
    }

    /// <summary>Returns the rented memory.</summary>
    public void ReturnBuffer()
    {
        if (Buffer is not null)
        {
            ArrayPool<byte>.Shared.Return(Buffer);
        }
    }
}

/// <summary>
/// An engine command that a caller awaits. It completes only after the pump has processed the engine's output, so the cluster view already shows the change.
/// </summary>
internal abstract class PumpCall
{
    public abstract void Run(GossipEngine engine, in Moment now);

    public abstract void Complete();

    public abstract void Fail(Exception error);
}

/// <inheritdoc/>
internal sealed class PumpCall<T>(Func<GossipEngine, Moment, T> command) : PumpCall
{
    private readonly TaskCompletionSource<T> _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private T? _value;
    private Exception? _error;

    public Task<T> Result => _completion.Task;

    public override void Run(GossipEngine engine, in Moment now)
    {
        try
        {
            _value = command(engine, now);
        }
        catch (Exception e)
        {
            _error = e; // the caller's command threw, so the caller gets the exception and the pump continues
        }
    }

    public override void Complete()
    {
        if (_error is not null)
        {
            _completion.TrySetException(_error);
        }
        else
        {
            _completion.TrySetResult(_value!);
        }
    }

    public override void Fail(Exception error) => _completion.TrySetException(error);
}

/// <summary>An engine command that no caller awaits.</summary>
internal sealed class UnawaitedPumpCall(Action<GossipEngine, Moment> command) : PumpCall
{
    public override void Run(GossipEngine engine, in Moment now) => command(engine, now);

    public override void Complete()
    {
        // There is no caller to resume.
    }

    public override void Fail(Exception error)
    {
        // The pump reports its own failure.
    }
}
