using System.Collections.Concurrent;
using System.Security.Cryptography;
using Gossip.Primitives;
using Gossip.Swim;
using Gossip.Transport;

namespace Gossip.Runtime;

/// <summary>The join requests that wait for their outcome, which comes from the engine or from a link that was refused. Thread-safe.</summary>
internal sealed class PendingJoins
{
    /// <summary>The number of high bits that are not random in the first join token (request id), so that incrementing the token never overflows.</summary>
    private const int TokenHeadroomBits = 3;

    /// <summary>Gives all tokens one length on the wire. Otherwise the duration of a simulated join would not follow from the seed.</summary>
    private const long LowestToken = 1L << (64 - TokenHeadroomBits);

    private readonly ConcurrentDictionary<long, Waiter> _pending = new();
    private long _lastToken = CreateFirstToken();

    /// <summary>Sends a request with a new token, and waits for its outcome.</summary>
    public async Task<EngineEvent> RequestAsync(NodeEndpoint endpoint, Func<long, Task> send, CancellationToken cancellationToken)
    {
        var token = Interlocked.Increment(ref _lastToken);
        var waiter = new Waiter(endpoint);
        _pending[token] = waiter;
        try
        {
            await send(token).ConfigureAwait(false);
            return await waiter.Completion.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            _pending.TryRemove(token, out _);
        }
    }

    public void OnSettled(in EngineEvent settled)
    {
        if (_pending.TryRemove(settled.Token, out var waiter))
        {
            waiter.Completion.TrySetResult(settled);
        }
    }

    /// <summary>
    /// Handles a peer's report that the encryption keys differ, by failing the pending joins through that endpoint. The report is not authenticated. That
    /// is acceptable, because an attacker who can forge it could just as well break the connection. The membership engine does not see the report, so a
    /// valid answer that arrives later still takes effect.
    /// </summary>
    public void OnKeyMismatch(in NodeEndpoint endpoint) => Complete(endpoint, JoinStatus.KeyMismatch);

    /// <summary>Handles a web server that refused the bearer token.</summary>
    public void OnTokenRefused(in NodeEndpoint endpoint) => Complete(endpoint, JoinStatus.TokenRefused);

    /// <inheritdoc cref="JoinStatus.Vacant"/>
    public void OnVacant(in NodeEndpoint endpoint) => Complete(endpoint, JoinStatus.Vacant);

    /// <summary>Handles a connection that a process accepted, and that ended before the request was written.</summary>
    public void OnEndedByPeer(in NodeEndpoint endpoint) => Complete(
        endpoint,
        JoinStatus.Unreachable,
        "a process accepted the connection, but closed it or uses another protocol. Check that the port belongs to a gossip node, and not to Orleans. "
            + "Its AllowedNetworks, if set, must contain this node's address.");

    /// <summary>Handles a failed TLS connection to an endpoint.</summary>
    public void OnTlsRefused(in NodeEndpoint endpoint, TlsRefusedException refused) => Complete(
        endpoint,
        refused.Fault switch
        {
            TlsFault.Certificate => JoinStatus.CertificateRefused,
            TlsFault.Node => JoinStatus.NodeIdRefused,
            _ => JoinStatus.TlsMismatch,
        },
        refused.Message);

    private void Complete(in NodeEndpoint endpoint, JoinStatus status, string? reason = null)
    {
        foreach (var (token, waiter) in _pending)
        {
            if (waiter.Endpoint == endpoint)
            {
                OnSettled(new EngineEvent(EngineEventKind.JoinSettled) { Token = token, Endpoint = endpoint, Status = status, Reason = reason });
            }
        }
    }

    /// <summary>Ends all joins when the node stops.</summary>
    public void Stop()
    {
        foreach (var token in _pending.Keys)
        {
            OnSettled(new EngineEvent(EngineEventKind.JoinSettled) { Token = token, Status = JoinStatus.Stopped });
        }
    }

    /// <summary>
    /// Generates the first join token, the number that ties an answer to its join request. It is random, so that a replayed answer to an earlier run's
    /// request does not match.
    /// </summary>
    private static long CreateFirstToken() => LowestToken + (long)(BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))) >> TokenHeadroomBits);

    /// <summary>A caller that waits for the outcome of a join through an endpoint.</summary>
    private sealed record Waiter(NodeEndpoint Endpoint)
    {
        public TaskCompletionSource<EngineEvent> Completion { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
