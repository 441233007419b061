using Gossip.Agreement;
using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Registers;

/// <content>Lets an <see cref="IRegisterExtension"/> run on the processing loop (the pump) of a register, which is a value replicated by consensus.</content>
internal sealed partial class AgreementHost
{
    private readonly Dictionary<long, Action<ClientResult>> _changeCallbacks = [];
    private readonly IRegisterExtension? _extension;

    /// <summary>The clock of the pump.</summary>
    public PumpClock Clock => _pump.Clock;

    /// <summary>Completes when the pump has ended.</summary>
    public Task Ended => _pump.Ended;

    /// <summary>Runs an action on the pump.</summary>
    public void Post(Action action) => _pump.Post((_, _) => action(), runInline: true);

    /// <summary>Requests a change to the register. Must be called on the pump, which later calls <paramref name="onResult"/> with the result.</summary>
    public void RequestChange(ReadOnlyMemory<byte> body, long deadline, bool isUrgent, Action<ClientResult> onResult)
    {
        _changeCallbacks.Add(++_lastTicket, onResult);
        _engine.Change(_pump.Now, _lastTicket, body, deadline, isUrgent);
    }

    /// <summary>Sends an event to a node, which may be this one. Delivery is not guaranteed.</summary>
    public void SendEvent(NodeInstance to, ReadOnlyMemory<byte> body)
    {
        if (to == _setup.Self)
        {
            Post(() => _extension!.OnEvent(body.Span));
        }
        else
        {
            _links.Send(to, MessageKind.Event, body.ToArray());
            _links.Flush(to.Id);
        }
    }
}

/// <summary>Additional logic for a register, such as lock handling, that runs on the same pump as the register's engine.</summary>
internal interface IRegisterExtension
{
    /// <summary>Called after the engine handled a batch, with the register that the node then uses.</summary>
    void OnBatch(Lineage register);

    /// <summary>Whether to accept this change when another node requests it.</summary>
    bool AcceptsChange(ReadOnlySpan<byte> change);

    /// <summary>Called when an event from the coordinator arrives.</summary>
    void OnEvent(ReadOnlySpan<byte> body);
}

/// <summary>An event that the coordinator sends to a node that is waiting for it.</summary>
/// <param name="Body">The payload, which only the register's extension interprets.</param>
internal sealed record RegisterEvent(ReadOnlyMemory<byte> Body);
