using System.Net;
using System.Net.Sockets;

namespace Gossip.Primitives;

/// <summary>Reads an entry of <see cref="GossipOptions.AllowedNetworks"/>.</summary>
internal static class NetworkText
{
    /// <summary>Parses a network, such as <c>10.0.0.0/8</c> or <c>fd00::/8</c>, or a single address.</summary>
    /// <exception cref="GossipAddressException">The text is not a network.</exception>
    public static IPNetwork Parse(string? text)
    {
        var input = text?.Trim() ?? "";
        var written = input.Split('/')[0];
        var lacksLength = input == written && (input.EndsWith(".0", StringComparison.Ordinal) || input.EndsWith("::", StringComparison.Ordinal));
        var cidr = input == written ? $"{input}/{(input.Contains(':', StringComparison.Ordinal) ? 128 : 32)}" : input;
        return !lacksLength && IPNetwork.TryParse(cidr, out var network) && IsBaseAddress(written, network)
            ? network
            : throw new GossipAddressException(
                $"'{text}' is not a network. Write its whole first address and its prefix length, as in 10.0.0.0/8 or fd00::/8, or a single address.");
    }

    /// <summary>.NET reads 192.168 as 192.0.0.168 and 010 as 8, and clears the bits after the prefix. Each would admit other nodes than were meant.</summary>
    private static bool IsBaseAddress(string written, IPNetwork network) => network.BaseAddress.AddressFamily == AddressFamily.InterNetwork
        ? network.BaseAddress.ToString() == written
        : IPAddress.Parse(written) is { ScopeId: 0 } address && address.Equals(network.BaseAddress);
}
