using System.Globalization;
using System.Text;
using System.Threading.Channels;
using Gossip.Bench.Clusters;
using Gossip.Bench.Machine;
using NATS.Client.Core;

namespace Gossip.Bench.Messages;

/// <summary>The subscriber with the official client. It ends when its input ends.</summary>
internal static class NatsAgent
{
    public const string Verb = "nats-agent";

    public static async Task<int> RunAsync(string[] arguments)
    {
        var count = 0L;
        await using var connection = Connect(int.Parse(arguments[1], CultureInfo.InvariantCulture));
        await connection.ConnectAsync();
        await using var oneWay = await connection.SubscribeCoreAsync<NatsMemoryOwner<byte>>(NatsMessages.OneWay);
        await using var handled = await connection.SubscribeCoreAsync<byte[]>(NatsMessages.Handled);
        await using var echo = await connection.SubscribeCoreAsync<byte[]>(NatsMessages.Echo);
        await connection.PingAsync(); // before the server has the subscriptions, it drops messages for them
        Task[] handlers = [CountAsync(), ReplyAsync(handled, _ => Encoding.ASCII.GetBytes(Volatile.Read(ref count).ToString(CultureInfo.InvariantCulture))), ReplyAsync(echo, static content => content)];
        Console.Out.WriteLine("ready");
        while (await StandardInput.ReadLineAsync() is not null)
        {
            // Its standard input carries no commands. It only shows the end of the parent.
        }

        return handlers.Any(static handler => handler.IsFaulted) ? 1 : 0;

        async Task CountAsync()
        {
            await foreach (var message in oneWay.Msgs.ReadAllAsync())
            {
                message.Data.Dispose();
                count++;
            }
        }

        static async Task ReplyAsync(INatsSub<byte[]> requests, Func<byte[], byte[]> reply)
        {
            await foreach (var message in requests.Msgs.ReadAllAsync())
            {
                await message.ReplyAsync(reply(message.Data ?? []));
            }
        }
    }

    /// <summary>Its defaults, except that a full subscription waits. Otherwise it would drop messages.</summary>
    public static NatsConnection Connect(int port) => new(new NatsOpts { Url = $"nats://{Place.Loopback}:{port}", SubPendingChannelFullMode = BoundedChannelFullMode.Wait });
}

/// <summary>NATS with its official client, which users choose.</summary>
internal sealed class OfficialNats() : NatsMessages(NatsAgent.Verb)
{
    private NatsConnection? _connection;

    protected override async Task ConnectAsync(int port, CancellationToken cancellationToken)
    {
        _connection = NatsAgent.Connect(port);
        await _connection.ConnectAsync();
    }

    protected override ValueTask DisconnectAsync() => _connection?.DisposeAsync() ?? default;

    protected override ValueTask PublishAsync(byte[] content) => _connection!.PublishAsync(OneWay, content);

    protected override async Task<byte[]> AskAsync(string subject, byte[] content, CancellationToken cancellationToken) =>
        (await _connection!.RequestAsync<byte[], byte[]>(subject, content, replyOpts: new NatsSubOpts { Timeout = Patience }, cancellationToken: cancellationToken)).Data ?? [];
}
