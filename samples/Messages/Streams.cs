using System.IO.Pipelines;
using System.Security.Cryptography;
using Gossip;

namespace Messages;

/// <summary>
/// Streams data to another node, as fast as the reader accepts it, while the two nodes keep exchanging messages. The receiver answers on the
/// same stream.
/// </summary>
internal static class Streams
{
    private const int Upload = MessageTypeNumber.FirstUser; // a stream has no message type, so a number selects its handler
    private const int Download = MessageTypeNumber.FirstUser + 1;

    public static async Task RunAsync()
    {
        await using var sender = await StartAsync(null);
        await using var receiver = await StartAsync(sender.View.Local.Address.ToString());
        await sender.WaitForMembersAsync(2);

        await UploadAsync(sender, receiver);
        await EndEarlyAsync(sender, receiver);
    }

    private static async Task UploadAsync(GossipNode sender, GossipNode receiver)
    {
        receiver.Messages.HandleRequest<Question, string>(static (_, _, _) => ValueTask.FromResult("yes"));
        receiver.Streams.Handle(Upload, static async (stream, token) =>
        {
            var hash = await SHA256.HashDataAsync(stream.Input.AsStream(), token);
            await stream.Output.WriteAsync(hash, token);
        });

        var data = RandomNumberGenerator.GetBytes(64 << 20);
        Console.WriteLine($"Sending 64 MiB with the hash {Convert.ToHexString(SHA256.HashData(data))}");
        using var source = new MemoryStream(data); // or File.OpenRead(path)
        await using var upload = await sender.Streams.OpenAsync(receiver.Id, Upload);
        var copying = source.CopyToAsync(upload.Output); // waits whenever the reader falls behind

        // The transfer does not hold up messages, because streams may fill only a small part of the connection's queue.
        var reply = await sender.Messages.RequestAsync(Target.Node(receiver.Id), new Question("are you there?"));
        Console.WriteLine($"A request during the transfer got the reply '{reply}'");

        // The other direction stays open after this side has completed its output.
        await copying;
        await upload.Output.CompleteAsync();
        using var answer = new MemoryStream();
        await upload.Input.CopyToAsync(answer);
        Console.WriteLine($"The receiver computed the hash {Convert.ToHexString(answer.ToArray())}");
    }

    private static async Task EndEarlyAsync(GossipNode reader, GossipNode writer)
    {
        writer.Streams.Handle(Download, static async (stream, token) =>
        {
            FlushResult result;
            do
            {
                result = await stream.Output.WriteAsync(new byte[4096], token);
            }
            while (!result.IsCompleted);

            Console.WriteLine("The writer stops, because its reader is done");
        });

        await using var download = await reader.Streams.OpenAsync(writer.Id, Download);
        var read = await download.Input.ReadAsync();
        download.Input.AdvanceTo(read.Buffer.End);
        await download.Input.CompleteAsync();
        await download.Output.CompleteAsync();

        // An abort fails both directions, on both nodes.
        await using var broken = await reader.Streams.OpenAsync(writer.Id, Upload);
        broken.Abort(new IOException("the disk is full"));
        try
        {
            await broken.Input.ReadAsync();
        }
        catch (StreamAbortedException error)
        {
            Console.WriteLine($"The stream has ended with the reason {error.Reason}");
        }
    }

    private static Task<GossipNode> StartAsync(string? seed)
    {
        var options = new GossipOptions { ClusterName = "streams", BindAddress = "127.0.0.1:0", Profile = GossipProfile.Local };
        if (seed is not null)
        {
            options.Seeds.Add(seed);
        }

        return GossipNode.StartAsync(options);
    }

    private sealed record Question(string Text) : IGossipRequest<string>;
}
