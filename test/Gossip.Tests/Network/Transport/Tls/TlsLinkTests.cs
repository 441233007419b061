using Gossip.Transport;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Gossip.Tests.Transport.Tls;

/// <summary>Runs the connection tests over TLS.</summary>
[Real]
public sealed class TlsLinkTests : StreamConnectionTests
{
    private protected override TransportOptions Over(TransportOptions options)
    {
        var links = new TlsLinks(TestAuthority.Common.Options(), NullLogger.Instance) { Self = NodeId.Parse("000102030405060708090a0b0c0d0e0f") };
        return options with { Dialer = links.Dial, AcceptedLinkFactory = links.Accept };
    }
}
