using Gossip.Primitives;
using Gossip.Transport;
using static Gossip.Node.GossipOptionsValidator;

namespace Gossip.Node;

/// <summary>Validates the web options. It reports all problems at once, and each message says what to change.</summary>
internal static class WebOptionsCheck
{
    private const string Web = nameof(GossipOptions.Web);
    private const string Address = $"{Web}.{nameof(WebOptions.Address)}";
    private const string Token = $"{Web}.{nameof(WebOptions.Token)}";
    private const string Example = "Write for example wss://node-1.example/gossip.";

    public static void Check(GossipOptions options, List<string> failures)
    {
        if (options.Web is not { } web)
        {
            failures.Add($"{Web} is null: keep the default object, and set its properties.");
            return;
        }

        Require(web.Token is null || BearerTokenComparer.IsValid(web.Token), failures,
            $"{Token} has a length or a character that is not allowed in a bearer token: "
            + $"use {BearerTokenComparer.MinLength} to {BearerTokenComparer.MaxLength} letters, digits and -._~+/=, the same on every "
            + $"node.{(web.Token?.Trim() != web.Token ? " It has spaces or a line break around it, as text from a file often has: remove them." : "")}");
        if (options.WebOnly)
        {
            Require(
                !options.Client,
                failures,
                $"{nameof(options.WebOnly)} and {nameof(options.Client)} are both set, but a client does not listen: leave {nameof(options.WebOnly)} out.");
            Require(
                web.Address is not null,
                failures,
                $"{nameof(options.WebOnly)} is set, but other nodes need an address for this node: set {Address} to the URL. {Example}");
            Require(options.BindAddress is null && options.AdvertiseAddress is null, failures,
                $"{nameof(options.WebOnly)} opens no socket, but {nameof(options.BindAddress)} or {nameof(options.AdvertiseAddress)} is set: "
                + $"remove these addresses, or turn {nameof(options.WebOnly)} off.");
        }

        if (web.Address is null)
        {
            return;
        }

        if (!WebAddress.TryParse(web.Address, out var address, out var problem))
        {
            failures.Add($"{Address}: '{GossipAddressParser.Quote(web.Address)}' is not valid: {problem}. {Example}");
            return;
        }

        Require(address.Uri.Host is not ("0.0.0.0" or "[::]"), failures,
            $"{Address} '{address}' is a listening address, which other nodes cannot connect to: set it to the URL at which other nodes reach this one. "
                + $"{Example}");
        var isExposed = !options.Client && !address.Uri.IsLoopback;
        if (!isExposed || options.EncryptionKeys.Count > 0 || options.AllowPlaintext)
        {
            return;
        }

        Require(address.IsEncrypted, failures,
            $"{Address} '{address}' can be reached from other machines, and traffic would not be encrypted: "
            + $"give every node the same {nameof(options.EncryptionKeys)} (GossipKeys.Generate() makes one), "
            + $"use wss or https with a {Token}, or set {nameof(options.AllowPlaintext)} = true if only trusted machines reach this network.");
        Require(web.Token is not null, failures,
            $"{Address} '{address}' can be reached from other machines, and any machine could join: "
            + $"give every node the same {Token} or {nameof(options.EncryptionKeys)}.");
    }
}
