using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>
/// The exchange that follows the TLS handshake. The client (the side that dialled) sends its node id. The server answers with its own node id, and its
/// verdict on the client's certificate: accepted, or the reason for refusal. The client then sends its verdict on the server's certificate.
/// docs/internals/wire.md has the format.
/// </summary>
internal sealed class TlsIdentityExchange(SslStream stream, NodeEndpoint remote, NodeId self, TlsCheckResult verdict, CertificateCheck check)
{
    private const int VerdictSize = sizeof(TlsCheckResult);
    private const int MaxSubjectLength = 200;

    private X509Certificate2? Certificate => stream.RemoteCertificate as X509Certificate2;

    /// <summary>Runs the introduction on the side that dialled.</summary>
    /// <returns>The id of the other node.</returns>
    /// <exception cref="TlsRefusedException">One side refused the certificate of the other.</exception>
    public async Task<NodeId> RunAsClientAsync(CancellationToken cancellationToken)
    {
        await stream.WriteAsync(self.ToArray(), cancellationToken).ConfigureAwait(false);

        var answer = new byte[VerdictSize + NodeId.Size];
        await stream.ReadExactlyAsync(answer, cancellationToken).ConfigureAwait(false);
        EnsureAcceptedByPeer((TlsCheckResult)answer[0]);
        var peer = NodeId.Read(answer.AsSpan(VerdictSize));
        var localVerdict = GetVerdict(peer);
        await stream.WriteAsync(new[] { (byte)localVerdict }, cancellationToken).ConfigureAwait(false);
        return EnsurePeerAccepted(localVerdict, peer);
    }

    /// <summary>Runs the introduction on the side that accepted the connection.</summary>
    /// <inheritdoc cref="RunAsClientAsync"/>
    public async Task<NodeId> RunAsServerAsync(CancellationToken cancellationToken)
    {
        var hello = new byte[NodeId.Size];
        await stream.ReadExactlyAsync(hello, cancellationToken).ConfigureAwait(false);
        var peer = NodeId.Read(hello);
        var localVerdict = GetVerdict(peer);

        var answer = new byte[VerdictSize + NodeId.Size];
        answer[0] = (byte)localVerdict;
        self.Write(answer.AsSpan(VerdictSize));
        await stream.WriteAsync(answer, cancellationToken).ConfigureAwait(false);
        EnsurePeerAccepted(localVerdict, peer);

        await stream.ReadExactlyAsync(answer.AsMemory(0, VerdictSize), cancellationToken).ConfigureAwait(false);
        EnsureAcceptedByPeer((TlsCheckResult)answer[0]);
        return peer;
    }

    private TlsCheckResult GetVerdict(NodeId peer)
    {
        if (verdict != TlsCheckResult.Accepted)
        {
            return verdict;
        }

        return !peer.IsNone && check.IsValidForNode(Certificate, peer) ? TlsCheckResult.Accepted : TlsCheckResult.WrongNode;
    }

    private NodeId EnsurePeerAccepted(TlsCheckResult localVerdict, NodeId peer) => localVerdict == TlsCheckResult.Accepted ? peer
        : throw TlsRefusedException.CertificateRefused(
            remote,
            localVerdict,
            Certificate is { } presented
                ? $"{UntrustedText.Clean(presented.Subject, MaxSubjectLength)}, valid until {presented.NotAfter.ToUniversalTime():u}, presented by node {peer}"
                : null);

    private void EnsureAcceptedByPeer(TlsCheckResult remoteVerdict)
    {
        if (remoteVerdict != TlsCheckResult.Accepted)
        {
            throw TlsRefusedException.OwnCertificateRefused(remote, remoteVerdict);
        }
    }
}
