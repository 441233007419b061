using System.IO.Pipelines;
using System.Net;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Proves the cluster's key to the silo that a silo or client dials, and demands a proof in return. The two agree on their level on the connection itself. So
/// the dialer need not know which silo is behind an address, as with a published port, and a client need not have found the silos by gossip.
/// </summary>
internal sealed partial class DialerGuard(GuardSettings settings) : ConnectionGuard(settings)
{
    private const string NoProof = "It has not proved the cluster's key, and gossip shows no silo that is Open. If it is a silo of this cluster, "
        + "it needs UseGossipClustering() or AddGossip(), the key, and a gossip port that the others reach.";

    private const string NoConfirmation = "It has not accepted this process' key. Give both the same Gossip:EncryptionKeys and Orleans:ClusterId.";

    protected override async Task GuardAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var transport = connection.Transport;
        var deferred = new DeferredTransport();
        connection.Transport = deferred;
        var orleans = next(connection);
        try
        {
            await ConnectAsync(connection, transport, deferred, orleans).ConfigureAwait(false);
        }
        finally
        {
            deferred.Fail(new ConnectionAbortedException($"The connection to {connection.RemoteEndPoint} has ended before it was ready."));
            await orleans.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            connection.Transport = transport;
        }

        await orleans.ConfigureAwait(false);
    }

    private async Task ConnectAsync(ConnectionContext connection, IDuplexPipe transport, DeferredTransport deferred, Task orleans)
    {
        var preamble = await InTimeAsync(connection, token => HandshakeFrames.ReadAsync(deferred.FirstMessage, token)).ConfigureAwait(false);
        switch (await InTimeAsync(connection, token => ShakeHandsAsync(transport, preamble, token)).ConfigureAwait(false))
        {
            case Handshake.Proven({ Level: GrainConnections.Encrypted } proof):
                await Tls.RunAsClientAsync(transport, proof.Key, RepeatPreambleAndRunAsync).ConfigureAwait(false);
                break;
            case Handshake.Proven:
                await RepeatPreambleAndRunAsync(transport).ConfigureAwait(false);
                break;
            case Handshake.Unproven:
                deferred.Connect(transport);
                await Unproven.WatchAsync(connection, orleans, () => Report(connection, NoProof)).ConfigureAwait(false);
                break;
            case Handshake.Refused(var reason):
                Report(connection, reason);
                deferred.Fail(new ConnectionAbortedException($"The silo at {connection.RemoteEndPoint} cannot be used. {reason}"));
                break;
            case Handshake.Ended:
                break;
        }

        async Task RepeatPreambleAndRunAsync(IDuplexPipe chosen)
        {
            await HandshakeFrames.WriteAsync(chosen.Output, preamble, CancellationToken.None).ConfigureAwait(false);
            deferred.Connect(chosen);
            await orleans.ConfigureAwait(false);
        }
    }

    private async Task<Handshake> ShakeHandsAsync(IDuplexPipe transport, byte[] preamble, CancellationToken cancellationToken)
    {
        try
        {
            await HandshakeFrames.WriteAsync(transport.Output, KeyProof.Offer(preamble), cancellationToken).ConfigureAwait(false);
            if (KeyProof.IsChallenge(await HandshakeFrames.PeekAsync(transport.Input, cancellationToken).ConfigureAwait(false)))
            {
                return await ProveAsync(transport, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (IsEnd(e))
        {
            return new Handshake.Ended();
        }

        var isAdmitted = await Unproven.WaitUntilAdmittedAsync(transport.Input, cancellationToken).ConfigureAwait(false);
        return isAdmitted ? new Handshake.Unproven() : new Handshake.Refused(NoProof);
    }

    private async Task<Handshake> ProveAsync(IDuplexPipe transport, CancellationToken cancellationToken)
    {
        var key = Settings.Node.Keys.Primary!;
        var challenge = await HandshakeFrames.ReadAsync(transport.Input, cancellationToken).ConfigureAwait(false);
        var response = Proof.Respond(challenge, key, RandomNumberGenerator.GetBytes(KeyProof.NonceSize));
        await HandshakeFrames.WriteAsync(transport.Output, response, cancellationToken).ConfigureAwait(false);
        try
        {
            var confirmation = await HandshakeFrames.ReadAsync(transport.Input, cancellationToken).ConfigureAwait(false);
            var proof = Proof.CheckConfirmation(challenge, response, confirmation, key);
            return proof is null ? new Handshake.Refused(NoConfirmation) : new Handshake.Proven(proof);
        }
        catch (Exception e) when (IsEnd(e))
        {
            return new Handshake.Refused(NoConfirmation);
        }
    }

    private void Report(ConnectionContext connection, string reason)
    {
        if (MayLogRefusal())
        {
            LogRefused(Settings.Logger, connection.RemoteEndPoint, reason);
        }
    }

    [LoggerMessage(EventId = 112, Level = LogLevel.Warning, Message = "The silo at {Remote} cannot be used. {Reason}")]
    private static partial void LogRefused(ILogger logger, EndPoint? remote, string reason);
}
