using System.Net;

namespace Gossip.Discovery;

/// <summary>The record types that this client uses.</summary>
internal enum DnsType : ushort
{
    None = 0,
    A = 1,
    Cname = 5,
    Aaaa = 28,
    Srv = 33,
}

/// <summary>The response codes of a server (RFC 1035 §4.1.1).</summary>
internal enum DnsCode : byte
{
    NoError = 0,
    FormatError = 1,
    ServerFailure = 2,
    NoSuchName = 3,
    NotImplemented = 4,
    Refused = 5,
}

/// <summary>A question: a normalized name and a record type.</summary>
internal readonly record struct DnsQuestion(string Name, DnsType Type);

/// <summary>The numeric fields of an SRV record (RFC 2782).</summary>
internal readonly record struct DnsService(ushort Priority, ushort Weight, ushort Port);

/// <summary>A resource record. <see cref="Target"/> is set for CNAME and SRV records, and <see cref="Address"/> for A and AAAA records.</summary>
internal sealed record DnsRecord(string Name, DnsType Type)
{
    public IPAddress? Address { get; init; }

    public string? Target { get; init; }

    public DnsService Service { get; init; }
}

/// <summary>The answer of a server.</summary>
internal sealed record DnsResponse(ushort Id, DnsQuestion Question, DnsCode Code, bool IsTruncated)
{
    public IReadOnlyList<DnsRecord> Answers { get; init; } = [];

    /// <summary>The records of the additional section, usually the addresses of SRV targets.</summary>
    public IReadOnlyList<DnsRecord> Additional { get; init; } = [];
}
