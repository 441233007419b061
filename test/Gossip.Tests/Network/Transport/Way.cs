using Xunit;

namespace Gossip.Tests.Transport;

/// <summary>The transport between the nodes of a test.</summary>
public enum Way
{
    /// <summary>UDP and TCP.</summary>
    Sockets,

    /// <summary>TCP alone.</summary>
    Tcp,

    /// <summary>Mutual TLS, without UDP.</summary>
    Tls,

    /// <summary>Mutual TLS and sealed datagrams.</summary>
    SealedTls,
}

/// <summary>Configures nodes for a transport.</summary>
internal static class Ways
{
    private static readonly string Key = GossipKeys.Generate();

    /// <summary>All transports, for theories.</summary>
    public static TheoryData<Way> All => [.. Enum.GetValues<Way>()];

    public static void Apply(this Way way, GossipOptions options)
    {
        options.TcpOnly = way == Way.Tcp;
        if (way is Way.Tls or Way.SealedTls)
        {
            options.Tls = TestAuthority.Common.Options();
        }

        if (way == Way.SealedTls)
        {
            options.EncryptionKeys.Add(Key);
        }
    }
}
