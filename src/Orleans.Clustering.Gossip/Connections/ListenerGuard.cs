using System.IO.Pipelines;
using System.Net;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>Keeps processes without the cluster's key away from the silo port and the gateway.</summary>
internal sealed partial class ListenerGuard(GuardSettings settings) : ConnectionGuard(settings)
{
    private const string NoProof = "It has not proved the cluster's key, and no silo is Open. Give a client the key, and UseGossipClustering() or AddGossip() "
        + "of version 0.14 or later. To admit any process, set Gossip:GrainConnections to Open on the silos.";

    private const string WrongProof = "It has another key or ClusterId than this silo. Give both the same Gossip:EncryptionKeys and Orleans:ClusterId.";
    private const string UnexpectedTls = "It speaks TLS, and this silo does not. Call UseTls on both sides, or on neither.";
    private const string NoOffer = "It has sent no request in time. If that is a health check, let it close its connection.";

    protected override async Task GuardAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        switch (await InTimeAsync(connection, token => ShakeHandsAsync(connection, token)).ConfigureAwait(false))
        {
            case Handshake.Proven({ Level: GrainConnections.Encrypted } proof):
                await Tls.RunAsServerAsync(connection.Transport, proof.Key, encrypted => RunOnAsync(encrypted, connection, next)).ConfigureAwait(false);
                break;
            case Handshake.Proven:
                await next(connection).ConfigureAwait(false);
                break;
            case Handshake.Unproven:
                await Unproven.WatchAsync(connection, next(connection), () => Report(connection, NoProof)).ConfigureAwait(false);
                break;
            case Handshake.Refused(var reason):
                Report(connection, reason);
                break;
            case Handshake.Ended:
                break;
        }
    }

    private static async Task RunOnAsync(IDuplexPipe transport, ConnectionContext connection, ConnectionDelegate next)
    {
        var original = connection.Transport;
        connection.Transport = transport;
        try
        {
            await next(connection).ConfigureAwait(false);
        }
        finally
        {
            connection.Transport = original;
        }
    }

    private async Task<Handshake> ShakeHandsAsync(ConnectionContext connection, CancellationToken cancellationToken)
    {
        var input = connection.Transport.Input;
        try
        {
            if (await HandshakeFrames.IsTlsAsync(input, cancellationToken).ConfigureAwait(false))
            {
                return new Handshake.Refused(UnexpectedTls);
            }

            if (KeyProof.IsOffer(await HandshakeFrames.PeekAsync(input, cancellationToken).ConfigureAwait(false)))
            {
                return await RequireProofAsync(connection.Transport, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (Exception e) when (IsEnd(e))
        {
            var isTimeOver = cancellationToken.IsCancellationRequested && !connection.ConnectionClosed.IsCancellationRequested;
            return isTimeOver ? new Handshake.Refused(NoOffer) : new Handshake.Ended();
        }

        var isAdmitted = await Unproven.WaitUntilAdmittedAsync(input, cancellationToken).ConfigureAwait(false);
        return isAdmitted ? new Handshake.Unproven() : new Handshake.Refused(NoProof);
    }

    private async Task<Handshake> RequireProofAsync(IDuplexPipe transport, CancellationToken cancellationToken)
    {
        // The dialer repeats Orleans' message after the proof, where TLS can protect it.
        await HandshakeFrames.ReadAsync(transport.Input, cancellationToken).ConfigureAwait(false);

        var challenge = Proof.Challenge(RandomNumberGenerator.GetBytes(KeyProof.NonceSize));
        await HandshakeFrames.WriteAsync(transport.Output, challenge, cancellationToken).ConfigureAwait(false);
        var response = await HandshakeFrames.ReadAsync(transport.Input, cancellationToken).ConfigureAwait(false);
        if (Proof.CheckResponse(challenge, response, Settings.Node.Keys) is not { } proof)
        {
            return new Handshake.Refused(WrongProof);
        }

        await HandshakeFrames.WriteAsync(transport.Output, Proof.Confirm(challenge, response, proof.Key), cancellationToken).ConfigureAwait(false);
        return new Handshake.Proven(proof);
    }

    private void Report(ConnectionContext connection, string reason)
    {
        if (MayLogRefusal())
        {
            LogRefused(Settings.Logger, connection.RemoteEndPoint, connection.LocalEndPoint, reason);
        }
    }

    [LoggerMessage(EventId = 111, Level = LogLevel.Warning, Message = "Refused a connection from {Remote} to Orleans' port {Local}. {Reason}")]
    private static partial void LogRefused(ILogger logger, EndPoint? remote, EndPoint? local, string reason);
}
