using System.Security.Cryptography;
using System.Text;

namespace Gossip.Transport;

/// <summary>Compares bearer tokens in constant time, so that timing reveals neither the expected token nor its length.</summary>
internal sealed class BearerTokenComparer(string? expected)
{
    public const int MinLength = 16;
    public const int MaxLength = 1024;
    private const string Scheme = "Bearer ";

    private readonly byte[]? _expected = expected is null ? null : Hash(expected);

    /// <summary>Whether requests need a token.</summary>
    public bool IsRequired => _expected is not null;

    /// <summary>Whether a token has a valid length and only the characters that RFC 6750 allows. Other characters could be altered in transit.</summary>
    public static bool IsValid(string token) =>
        token.Length is >= MinLength and <= MaxLength && token.All(static c => char.IsAsciiLetterOrDigit(c) || "-._~+/=".Contains(c, StringComparison.Ordinal));

    /// <summary>
    /// Checks the <c>Authorization</c> header of a request. Returns true if the token is right or none is required, and false if it is wrong. Returns null if a
    /// token is required, but the header has no bearer token or is too long.
    /// </summary>
    public bool? Validate(string? authorization)
    {
        if (_expected is null)
        {
            return true;
        }

        return authorization is null || !authorization.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase)
            || authorization.Length > Scheme.Length + MaxLength
            ? null
            : CryptographicOperations.FixedTimeEquals(Hash(authorization[Scheme.Length..].Trim()), _expected);
    }

    private static byte[] Hash(string token) => SHA256.HashData(Encoding.UTF8.GetBytes(token));
}
