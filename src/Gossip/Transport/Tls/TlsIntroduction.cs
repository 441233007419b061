using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>
/// The exchange that follows the TLS handshake. The client (the side that dialled) sends its node id. The server answers with its own node id, and its
/// verdict on the client's certificate: accepted, or the reason for refusal. The client then sends its verdict on the server's certificate.
/// docs/wire.md has the format.
/// </summary>
internal sealed class TlsIntroduction(SslStream stream, NodeEndpoint remote, NodeId self, TlsVerdict verdict, CertificateCheck check)
{
    private const int VerdictSize = sizeof(TlsVerdict);
    private const int MaxSubject = 200;

    private X509Certificate2? Certificate => stream.RemoteCertificate as X509Certificate2;

    /// <summary>Runs the introduction on the side that dialled.</summary>
    /// <returns>The id of the other node.</returns>
    /// <exception cref="TlsRefusedException">One side refused the certificate of the other.</exception>
    public async Task<NodeId> DialledAsync(CancellationToken cancellationToken)
    {
        var hello = new byte[NodeId.Size];
        self.Write(hello);
        await stream.WriteAsync(hello, cancellationToken).ConfigureAwait(false);

        var answer = new byte[VerdictSize + NodeId.Size];
        await stream.ReadExactlyAsync(answer, cancellationToken).ConfigureAwait(false);
        CheckTheirs((TlsVerdict)answer[0]);
        var peer = NodeId.Read(answer.AsSpan(VerdictSize));
        var mine = On(peer);
        await stream.WriteAsync(new[] { (byte)mine }, cancellationToken).ConfigureAwait(false);
        return CheckMine(mine, peer);
    }

    /// <summary>Runs the introduction on the side that accepted the connection.</summary>
    /// <inheritdoc cref="DialledAsync"/>
    public async Task<NodeId> AcceptedAsync(CancellationToken cancellationToken)
    {
        var hello = new byte[NodeId.Size];
        await stream.ReadExactlyAsync(hello, cancellationToken).ConfigureAwait(false);
        var peer = NodeId.Read(hello);
        var mine = On(peer);

        var answer = new byte[VerdictSize + NodeId.Size];
        answer[0] = (byte)mine;
        self.Write(answer.AsSpan(VerdictSize));
        await stream.WriteAsync(answer, cancellationToken).ConfigureAwait(false);
        CheckMine(mine, peer);

        await stream.ReadExactlyAsync(answer.AsMemory(0, VerdictSize), cancellationToken).ConfigureAwait(false);
        CheckTheirs((TlsVerdict)answer[0]);
        return peer;
    }

    private TlsVerdict On(NodeId peer) =>
        verdict != TlsVerdict.Accepted ? verdict
        : !peer.IsNone && check.IsFor(Certificate, peer) ? TlsVerdict.Accepted
        : TlsVerdict.WrongNode;

    private NodeId CheckMine(TlsVerdict mine, NodeId peer) => mine == TlsVerdict.Accepted ? peer
        : throw TlsRefusedException.CertificateRefused(remote, mine, Certificate is { } shown ? $"{UntrustedText.Clean(shown.Subject, MaxSubject)}, valid until {shown.NotAfter.ToUniversalTime():u}, presented by node {peer}" : null);

    private void CheckTheirs(TlsVerdict theirs)
    {
        if (theirs != TlsVerdict.Accepted)
        {
            throw TlsRefusedException.OwnCertificateRefused(remote, theirs);
        }
    }
}
