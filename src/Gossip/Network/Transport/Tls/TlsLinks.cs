using System.Diagnostics.CodeAnalysis;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Gossip.Primitives;
using Microsoft.Extensions.Logging;

namespace Gossip.Transport;

/// <summary>Establishes TLS on the TCP connections that a node dials and accepts.</summary>
/// <remarks>
/// Neither side rejects a certificate during the handshake. Right after it, each side tells the other whether it accepts the certificate
/// (<see cref="TlsIdentityExchange"/>). Rejecting during the handshake would send only a TLS alert, which gives an imprecise reason, or no reason on some
/// platforms.
/// </remarks>
internal sealed class TlsLinks(TlsOptions options, ILogger logger)
{
    /// <summary>
    /// The application protocol (ALPN, RFC 7301). It prevents connections between a node and a different TLS service whose certificate comes from the
    /// same authority.
    /// </summary>
    private static readonly SslApplicationProtocol Protocol = new("gossip/1");

    /// <summary>
    /// Limits how many accepted handshakes begin at once. Each reads files and may sign, so a burst of connections would otherwise start hundreds of workers,
    /// and delay the node's votes.
    /// </summary>
    private static readonly SemaphoreSlim Beginning = new(Environment.ProcessorCount);

    private readonly TlsCredentialSource _credentials = new(options, logger);
    private readonly CertificateCheck _check = new(options);

    /// <summary>The id of this node, which <see cref="TlsIdentityExchange"/> sends to the other side. Set it before the first connection.</summary>
    public NodeId Self { get; set; }

    public ILinkOpening Dial(NodeEndpoint peer) => new LazySocketLink(peer, OpenDialledAsync);

    public ILinkOpening Accept(Socket socket) => new AcceptedOpening(this, socket);

    /// <summary>Establishes TLS on a stream that an application has dialled.</summary>
    public async Task<Stream> SecureAsync(Stream dialled, NodeEndpoint remote, CancellationToken cancellationToken)
    {
        var (stream, _) = await HandshakeAsync(dialled, remote, isDialled: true, cancellationToken).ConfigureAwait(false);
        return stream;
    }

    private async ValueTask<IByteLink> OpenAsync(EventLoopSocket socket, bool isDialled, CancellationToken cancellationToken)
    {
        var (stream, peer) = await HandshakeAsync(new TlsSocketStream(socket), socket.Remote, isDialled, cancellationToken).ConfigureAwait(false);
        return new TlsLink(stream, socket, peer);
    }

    [SuppressMessage(
        "Security", "CA5359", Justification = "The certificate is checked right after the handshake, before any data of the cluster is sent or read.")]
    private async ValueTask<(SslStream Stream, NodeId Peer)> HandshakeAsync(
        Stream inner, NodeEndpoint remote, bool isDialled, CancellationToken cancellationToken)
    {
        var credentials = _credentials.Current;
        var verdict = TlsCheckResult.Missing;
        var stream = new SslStream(inner, leaveInnerStreamOpen: false, (sender, certificate, chain, errors) =>
        {
            verdict = _check.Check(sender, certificate as X509Certificate2, chain, errors, isDialled || options.RequireClientCertificate);
            return true;
        });
        try
        {
            await (isDialled
                ? AuthenticateAsClientAsync(stream, credentials, cancellationToken)
                : AuthenticateAsServerAsync(stream, credentials, cancellationToken)).ConfigureAwait(false);
            if (stream.NegotiatedApplicationProtocol != Protocol)
            {
                throw new AuthenticationException("the other side speaks TLS, but is not a gossip node");
            }

            var introduction = new TlsIdentityExchange(stream, remote, Self, verdict, _check);
            var peer = await (isDialled ? introduction.RunAsClientAsync(cancellationToken) : introduction.RunAsServerAsync(cancellationToken))
                .ConfigureAwait(false);
            return (stream, peer);
        }
        catch (Exception e)
        {
            await stream.DisposeAsync().ConfigureAwait(false);
            throw e is AuthenticationException ? TlsRefusedException.HandshakeFailed(remote, e) : e;
        }
    }

    private Task AuthenticateAsClientAsync(SslStream stream, TlsCredentials credentials, CancellationToken cancellationToken) =>
        stream.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = options.PeerName ?? "",
                ApplicationProtocols = [Protocol],
                ClientCertificateContext = credentials.CertificateContext,
                CertificateChainPolicy = _check.CreateChainPolicy(credentials),
                AllowTlsResume = false, // a resumed session skips the certificate check, and the certificate may have become invalid
            },
            cancellationToken);

    private Task AuthenticateAsServerAsync(SslStream stream, TlsCredentials credentials, CancellationToken cancellationToken) =>
        stream.AuthenticateAsServerAsync(
            new SslServerAuthenticationOptions
            {
                ServerCertificateContext = credentials.CertificateContext,
                ClientCertificateRequired = true, // requests a certificate; the verdict after the handshake decides whether one is required
                ApplicationProtocols = [Protocol],
                CertificateChainPolicy = _check.CreateChainPolicy(credentials),
                AllowTlsResume = false,
            },
            cancellationToken);

    private async ValueTask<IByteLink> OpenDialledAsync(EventLoopSocket socket, CancellationToken cancellationToken)
    {
        try
        {
            return await OpenAsync(socket, isDialled: true, cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            throw TlsRefusedException.HandshakeTimedOut(socket.Remote); // TCP connected, but the handshake did not finish in time
        }
    }

    private sealed class AcceptedOpening(TlsLinks links, Socket socket) : ILinkOpening
    {
        public async ValueTask<IByteLink> OpenAsync(CancellationToken cancellationToken)
        {
            // The wait is short and ignores the token, so that the handshake below is the only owner of the socket.
            await Strand.EnterAsync(Beginning, Strand.Current(Scheduler.OwnThreads), CancellationToken.None).ConfigureAwait(false);
            ValueTask<IByteLink> opening;
            try
            {
                opening = links.OpenAsync(new EventLoopSocket(socket), isDialled: false, cancellationToken);
            }
            finally
            {
                Beginning.Release();
            }

            return await opening.ConfigureAwait(false);
        }

        public void Dispose() => socket.Dispose();
    }
}
