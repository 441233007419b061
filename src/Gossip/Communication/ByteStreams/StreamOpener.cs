using System.Collections.Concurrent;
using Gossip.Messaging;
using Gossip.Runtime;
using Gossip.Wire;

namespace Gossip.ByteStreams;

/// <summary>
/// Sends requests to open streams, and waits for the answers. A request is retried only if it could not be sent, so a handler never runs twice for
/// one request.
/// </summary>
internal sealed class StreamOpener(INodeContext host, CancellationToken stopped)
{
    private readonly ConcurrentDictionary<ulong, PendingOpen> _pending = new();
    private ulong _lastNumber;

    public int Count => _pending.Count;

    /// <summary>Opens a stream to a node.</summary>
    public async Task<GossipStream> OpenAsync(
        NodeInstance target, StreamParameters parameters, int window, StreamOptions options, StreamSlot slot, CancellationToken cancellationToken)
    {
        var number = Interlocked.Increment(ref _lastNumber);
        var header = host.Header() with { Kind = PacketKind.Stream };
        var pending = new PendingOpen(target, parameters, slot)
        {
            Packet = StreamPacket.WriteOpen(
                header, new DeliveryAddress(target, number), parameters.Type, window, (int)parameters.Compression, parameters.Headers),
        };
        _pending[number] = pending;
        try
        {
            TransmitWhenChecked(pending);
            return await pending.Done.Task.WaitAsync(options.Timeout, host.TimeProvider, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            pending.Fail(pending.HasSendFailed
                ? new MemberUnreachableException(target, $"no connection within {options.Timeout}")
                : new RequestTimeoutException(target, options.Timeout));
            return await pending.Done.Task.ConfigureAwait(false); // the answer may have arrived at the same time
        }
        catch (OperationCanceledException e)
        {
            pending.Fail(e);
            await ((Task)pending.Done.Task).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (pending.Done.Task.IsCompletedSuccessfully)
            {
                (await pending.Done.Task.ConfigureAwait(false)).Fail(StreamTermination.OpenAbandoned); // the answer arrived at the same time
            }

            throw;
        }
        catch (Exception e)
        {
            pending.Fail(e); // no effect when the other side has refused already
            throw;
        }
        finally
        {
            _pending.TryRemove(number, out _);
        }
    }

    /// <summary>Finds and claims the pending request that an answer belongs to. Returns null if that request has already completed.</summary>
    public PendingOpen? Claim(NodeInstance sender, ulong number) =>
        _pending.TryGetValue(number, out var pending) && pending.Target == sender && pending.TryClaim() ? pending : null;

    /// <summary>Retries the requests in a packet that could not be sent.</summary>
    public void OnUndeliverable(ReadOnlySpan<byte> packet)
    {
        var reader = new WireReader(packet[PacketHeader.Size..]);
        while (reader.Next())
        {
            if (reader.Field == (int)MessageKind.StreamOpen
                && StreamOpen.TryRead(reader.Bytes, out var open)
                && _pending.TryGetValue(open.Address.Sequence, out var pending))
            {
                _ = RetryAsync(pending);
            }
        }
    }

    /// <summary>Fails the requests to members that have left, died or restarted.</summary>
    public void OnViewChanged(ClusterView view)
    {
        foreach (var pending in _pending.Values)
        {
            if (view.IsGone(pending.Target))
            {
                pending.Fail(new MemberUnreachableException(pending.Target, StreamTermination.MemberGone.Text));
            }
        }
    }

    public void FailAll(Func<Exception> error)
    {
        foreach (var pending in _pending.Values)
        {
            pending.Fail(error());
        }
    }

    /// <summary>
    /// Sends a request after the transport has checked that the connection still works. A request that is lost on a half-open connection cannot be
    /// retried, because it might only be late.
    /// </summary>
    private void TransmitWhenChecked(PendingOpen pending)
    {
        var check = host.View.Find(pending.Target.Id) is { IsPresent: true } member ? host.Transport.CheckConnectionAsync(member.Endpoint) : Task.CompletedTask;
        if (check.IsCompleted)
        {
            Transmit(pending);
        }
        else
        {
            _ = TransmitAfterAsync(check, pending);
        }
    }

    private void Transmit(PendingOpen pending)
    {
        var target = pending.Target;
        var view = host.View;
        if (view.IsGone(target))
        {
            pending.Fail(new MemberUnreachableException(target, StreamTermination.MemberGone.Text));
            return;
        }

        pending.OnSending();
        var sent = view.Find(target.Id) is { } member
            ? host.Transport.TrySendFrame(member.Endpoint, pending.Packet)
            : host.Clients.TrySend(target, pending.Packet);
        if (!sent)
        {
            _ = RetryAsync(pending);
        }
    }

    private Task RetryAsync(PendingOpen pending) => TransmitAfterAsync(Task.Delay(pending.OnSendFailed(), host.TimeProvider, stopped), pending);

    private async Task TransmitAfterAsync(Task wait, PendingOpen pending)
    {
        await Task.WhenAny(wait, pending.Done.Task).ConfigureAwait(false);
        if (!pending.IsClaimed && !stopped.IsCancellationRequested)
        {
            Transmit(pending);
        }
    }
}
