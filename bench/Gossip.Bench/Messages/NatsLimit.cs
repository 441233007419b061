using System.Buffers;
using System.Buffers.Text;
using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Gossip.Bench.Machine;

namespace Gossip.Bench.Messages;

/// <summary>The subscriber with the minimal client. It ends when its input ends.</summary>
internal static class NatsLimitAgent
{
    public const string Verb = "nats-limit-agent";

    public static async Task<int> RunAsync(string[] arguments)
    {
        var count = 0L;
        NatsClient client = null!;
        client = new NatsClient((number, subject, replyTo, content) =>
        {
            switch (number)
            {
                case 1:
                    count++;
                    break;
                case 2:
                    _ = client.PublishAsync(Encoding.ASCII.GetString(replyTo), null, Encoding.ASCII.GetBytes(count.ToString(CultureInfo.InvariantCulture))).AsTask();
                    break;
                default:
                    _ = client.PublishAsync(Encoding.ASCII.GetString(replyTo), null, content.ToArray()).AsTask();
                    break;
            }
        });
        await using (client)
        {
            await client.ConnectAsync(int.Parse(arguments[1], CultureInfo.InvariantCulture), CancellationToken.None);
            await client.SubscribeAsync(NatsMessages.OneWay, 1);
            await client.SubscribeAsync(NatsMessages.Handled, 2);
            await client.SubscribeAsync(NatsMessages.Echo, 3);
            await client.PingAsync(); // before the server has the subscriptions, it drops messages for them
            Console.Out.WriteLine("ready");
            while (await StandardInput.ReadLineAsync() is not null)
            {
                // Its standard input carries no commands. It only shows the end of the parent.
            }
        }

        return 0;
    }
}

/// <summary>NATS with a minimal client, which shows the limit of its server.</summary>
internal sealed class NatsLimit() : NatsMessages(NatsLimitAgent.Verb)
{
    private const string Inbox = "inbox.";

    private readonly ConcurrentDictionary<long, TaskCompletionSource<byte[]>> _replies = new();
    private NatsClient? _client;
    private long _asked;

    protected override async Task ConnectAsync(int port, CancellationToken cancellationToken)
    {
        _client = new NatsClient(OnReply);
        await _client.ConnectAsync(port, cancellationToken);
        await _client.SubscribeAsync(Inbox + "*", 1);
    }

    protected override ValueTask DisconnectAsync() => _client?.DisposeAsync() ?? default;

    protected override ValueTask PublishAsync(byte[] content) => _client!.PublishAsync(OneWay, null, content);

    protected override async Task<byte[]> AskAsync(string subject, byte[] content, CancellationToken cancellationToken)
    {
        var number = Interlocked.Increment(ref _asked);
        var reply = new TaskCompletionSource<byte[]>(TaskCreationOptions.RunContinuationsAsynchronously);
        _replies[number] = reply;
        await _client!.PublishAsync(subject, $"{Inbox}{number}", content);
        return await reply.Task.WaitAsync(Patience, cancellationToken);
    }

    private void OnReply(int subscription, ReadOnlySpan<byte> subject, ReadOnlySpan<byte> replyTo, ReadOnlySequence<byte> content)
    {
        if (Utf8Parser.TryParse(subject[Inbox.Length..], out long number, out _) && _replies.TryRemove(number, out var reply))
        {
            reply.SetResult(content.ToArray());
        }
    }
}
