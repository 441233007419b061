using System.Diagnostics;
using System.IO.Pipelines;
using System.Security.Cryptography;
using Gossip;
using Samples;

namespace Messages;

/// <summary>
/// Streams a file to another node, as fast as the reader accepts it, while the two nodes keep exchanging messages. The receiver answers on the
/// same stream.
/// </summary>
internal static class Streams
{
    private const int Copy = MessageTypeNumber.FirstUser; // a stream has no message type, so a number selects its handler
    private const int Endless = MessageTypeNumber.FirstUser + 1;
    private const int Size = 64 << 20;
    private const int Block = 64 << 10;
    private const int BarWidth = 40;

    public static async Task RunAsync(Checklist checklist)
    {
        var promptly = TimeSpan.FromSeconds(2); // generous, for busy machines
        var folder = Directory.CreateTempSubdirectory("gossip-streams-");
        var copy = Path.Combine(folder.FullName, "copy"); // the receiver chooses the path, because a sender's name could lead anywhere

        await using var sender = await StartAsync(null);
        await using var receiver = await StartAsync(sender.View.Local.Address.ToString());
        await sender.WaitForMembersAsync(2);

        // Writes the received bytes to a file until the sender completes its output, and answers with their hash.
        using var copying = receiver.Streams.Handle(Copy, async (stream, token) =>
        {
            await using (var file = File.Create(copy))
            {
                await stream.Input.CopyToAsync(file, token);
            }

            await stream.Output.WriteAsync(await HashAsync(copy), token);
        });
        using var answering = receiver.Messages.HandleRequest<Question, string>(static (_, _, _) => ValueTask.FromResult("yes"));
        using var endless = receiver.Streams.Handle(Endless, static async (stream, token) =>
        {
            while (!(await stream.Output.WriteAsync(new byte[Block], token)).IsCompleted)
            {
                // WriteAsync waits while the reader is not keeping up, and reports IsCompleted once the reader is done.
            }
        });

        try
        {
            var original = Path.Combine(folder.FullName, "original");
            await WriteRandomAsync(original);
            await CopyAsync(original);
        }
        finally
        {
            folder.Delete(recursive: true);
        }

        await using (var first = await sender.Streams.OpenAsync(receiver.Id, Endless))
        {
            var read = await first.Input.ReadAtLeastAsync(Block);
            first.Input.AdvanceTo(read.Buffer.End);
            await first.Input.CompleteAsync(); // the writer's next flush reports that the reader is done
            await first.Output.CompleteAsync();
        }

        checklist.Check("reader done", await Checklist.WhenAsync(() => receiver.Streams.Count == 0), "an endless writer stopped when its reader was done");

        try
        {
            await sender.Streams.OpenAsync(receiver.Id, MessageTypeNumber.Max);
            checklist.Check("no handler", false, "a stream without a handler was opened");
        }
        catch (NoHandlerException error)
        {
            checklist.Check("no handler", true, error.Message);
        }

        await using (var broken = await sender.Streams.OpenAsync(receiver.Id, Endless))
        {
            broken.Abort(new IOException("the disk is full"));
            try
            {
                await broken.Input.ReadAsync();
            }
            catch (StreamAbortedException error)
            {
                checklist.Check("aborted", error.Reason == StreamAbortReason.Aborted, error.Message);
            }
        }

        checklist.Check("all closed", await Checklist.WhenAsync(() => sender.Streams.Count + receiver.Streams.Count == 0), "no stream is open");

        async Task CopyAsync(string original)
        {
            var start = Stopwatch.GetTimestamp();
            await using var stream = await sender.Streams.OpenAsync(receiver.Id, Copy);
            var sending = SendAsync(original, stream.Output);

            // The transfer does not hold up messages, because streams may fill only a small part of the connection's queue.
            var questions = 0;
            var slowest = TimeSpan.Zero;
            while (!sending.IsCompleted)
            {
                var asked = Stopwatch.GetTimestamp();
                await sender.Messages.RequestAsync(Target.Node(receiver.Id), new Question("are you there?"));
                slowest = Max(slowest, Stopwatch.GetElapsedTime(asked));
                questions++;
            }

            await sending;
            var took = Stopwatch.GetElapsedTime(start);
            var answer = new MemoryStream();
            await stream.Input.CopyToAsync(answer); // this side's output is complete, but the other direction is still open
            checklist.Check("copied", new FileInfo(copy).Length == Size, $"{Size >> 20} MiB in {took.TotalSeconds:0.0} s");
            checklist.Check(
                "meanwhile",
                questions > 0 && slowest < promptly,
                $"{questions} questions were answered, the slowest in {slowest.TotalMilliseconds:0} ms");
            var hash = await HashAsync(original);
            checklist.Check(
                "half-closed",
                answer.ToArray().AsSpan().SequenceEqual(hash),
                $"the answer came after the last byte: SHA-256 {Convert.ToHexStringLower(hash)[..16]}…");
        }
    }

    private static async Task SendAsync(string path, PipeWriter output)
    {
        await using var file = File.OpenRead(path);
        var shown = 0;
        for (var sent = 0L; sent < Size;)
        {
            var count = await file.ReadAsync(output.GetMemory(Block)[..Block]);
            output.Advance(count);
            await output.FlushAsync(); // waits while the reader is not keeping up
            sent += count;
            for (; shown < sent * BarWidth / Size; shown++)
            {
                Console.Write(shown == 0 ? "  █" : "█");
            }
        }

        Console.WriteLine();
        await output.CompleteAsync();
    }

    private static async Task WriteRandomAsync(string path)
    {
        await using var file = File.Create(path);
        var block = new byte[Block];
        for (var written = 0; written < Size; written += Block)
        {
            RandomNumberGenerator.Fill(block);
            await file.WriteAsync(block);
        }
    }

    private static async Task<byte[]> HashAsync(string path)
    {
        await using var file = File.OpenRead(path);
        return await SHA256.HashDataAsync(file);
    }

    private static TimeSpan Max(TimeSpan a, TimeSpan b) => a > b ? a : b;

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
