using System.CommandLine;

namespace Gossip.Tool;

/// <summary>The command-line options for a message's headers and delivery mode.</summary>
internal sealed class MessageOptions
{
    private readonly Option<string[]> _headers = new("--header") { Description = "A header of the message", HelpName = "NAME=VALUE" };
    private readonly Option<bool>? _bestEffort;

    public MessageOptions(bool allowBestEffort)
    {
        if (allowBestEffort)
        {
            _bestEffort = new("--best-effort") { Description = "Send the message once, without waiting for an acknowledgement" };
        }
    }

    public void AddTo(Command verb)
    {
        verb.Add(_headers);
        if (_bestEffort is not null)
        {
            verb.Add(_bestEffort);
        }
    }

    public SendOptions ForSend(VerbContext call) => new()
    {
        Headers = Headers(call),
        Timeout = call.Timeout,
        Delivery = _bestEffort is not null && call.Get(_bestEffort) ? Delivery.BestEffort : Delivery.Reliable,
    };

    public RequestOptions ForRequest(VerbContext call) => new() { Headers = Headers(call), Timeout = call.Timeout };

    private Dictionary<string, string>? Headers(VerbContext call) =>
        call.Get(_headers) is { Length: > 0 } headers ? headers.Select(KeyValueArguments.Split).ToDictionary(StringComparer.Ordinal) : null;
}

/// <summary>Arguments of the form NAME=VALUE.</summary>
internal static class KeyValueArguments
{
    public static KeyValuePair<string, string> Split(string text) => text.IndexOf('=', StringComparison.Ordinal) is > 0 and var end
        ? new(text[..end].Trim(), text[(end + 1)..])
        : throw new ToolException(ExitCode.Usage, $"'{text}' is not a name-value pair: use NAME=VALUE.");
}
