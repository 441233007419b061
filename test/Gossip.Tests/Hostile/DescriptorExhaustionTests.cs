using System.Net.Sockets;
using System.Reflection;
using Gossip.Tests.Messaging;
using Gossip.Tests.Node;
using Gossip.Tests.Security;
using Gossip.Tests.Transport;
using Microsoft.Win32.SafeHandles;
using Xunit;

namespace Gossip.Tests.Hostile;

/// <summary>
/// No file descriptors left. The explicit tests spend all of their process, so the others run them in a child process with a low limit.
/// </summary>
[Real]
public sealed class DescriptorExhaustionTests
{
    private const int Limit = 400;
    private const string Complaint = "cannot accept connections";

    /// <summary>
    /// The output of the runtime when it lacks a descriptor itself: "Out of memory.", or the exception when it cannot start a thread. It is
    /// rare and not caused by this library. The child process is then run again.
    /// </summary>
    private static readonly string[] RuntimeGaveUp = ["Out of memory.", "at System.Threading.Thread.StartCore()"];
    private const int Tries = 4;
    private const int Workers = 16;
    private const int StrangersAtMost = 30;
    private static readonly TimeSpan BetweenStrangers = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ThreadPatience = TimeSpan.FromMinutes(2);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(nameof(Child_process_keeps_its_members_and_accepts_later_joins))]
    [InlineData(nameof(Child_process_retries_accept_once_per_pause))]
    public async Task Process_without_free_descriptors_survives(string child)
    {
        Skipping.Unless(OperatingSystem.IsLinux(), "The limit of descriptors is set by a Unix shell.");
        TestContext.Current.SendDiagnosticMessage($"{child} is listed as skipped, for it runs here, in a process of its own.");
        var (exitCode, output) = await ChildTest.RunAsync(typeof(DescriptorExhaustionTests), child, Limit);
        for (var i = 1; i < Tries && Array.Exists(RuntimeGaveUp, sign => output.Contains(sign, StringComparison.Ordinal)); i++)
        {
            (exitCode, output) = await ChildTest.RunAsync(typeof(DescriptorExhaustionTests), child, Limit);
        }

        Assert.True(exitCode == 0, output);
    }

    internal static async Task Child_process_keeps_its_members_and_accepts_later_joins()
    {
        const int tags = 5;
        LoadAll();
        var log = new LogLines();
        await using var cluster = new LocalCluster();
        await using var a = await GossipNode.StartAsync(cluster.Options(), log, cancellationToken: Cancellation);
        await using var b = await JoinedAsync(cluster, a);
        await a.SeesAsync(b.Id, MemberState.Alive);
        await b.SeesAsync(a.Id, MemberState.Alive);
        using var strangers = new Strangers();
        Stack<SafeFileHandle> held = new(Limit);
        var complaint = log.FirstAsync(Complaint);
        for (var i = 0; !complaint.IsCompleted; i++)
        {
            // A connection that ends now frees a descriptor, which one new connection takes. The next one finds none.
            HoldAll(held);
            await strangers[i].ConnectAsync(a.View.Local.Address, Cancellation);
            await Task.WhenAny(complaint, Task.Delay(BetweenStrangers, Cancellation));
        }

        await complaint;

        for (var i = 0; i < tags; i++)
        {
            var count = i + 1;
            await a.AddTagAsync($"tag{i}", Cancellation);
            await Awaiting.UntilAsync(() => b.View.Find(a.Id)!.Tags.Count == count);
        }

        await Task.WhenAll(a.ProbesAsync(b), b.ProbesAsync(a));
        Assert.Equal(MemberState.Alive, a.View.Find(b.Id)!.State);
        Assert.Equal(MemberState.Alive, b.View.Find(a.Id)!.State);
        while (held.TryPop(out var handle))
        {
            handle.Dispose();
        }

        await using var c = await JoinedAsync(cluster, a);
        await a.SeesAsync(c.Id, MemberState.Alive);
        Assert.Equal(1, log.Count(Complaint));
        Assert.Contains("ulimit", await log.FirstAsync(Complaint), StringComparison.Ordinal);
    }

    internal static async Task Child_process_retries_accept_once_per_pause()
    {
        const int pauses = 5;
        LoadAll();
        var clock = new TestClock();
        await using var node = LoopbackNode.Start(options => options with { TimeProvider = clock });
        using (var warm = await node.ConnectStrangerAsync())
        {
            await warm.SendAsync(FrameDecoderTests.Frame([1]), Cancellation);
            await node.Sink.Frames.NextAsync();
        }

        await Awaiting.UntilAsync(() => node.Counters.ConnectionsOpen == 0);
        // They are disposed before the node. Otherwise the node would wait for the end of their connections, by a clock that has stopped.
        using var strangers = new Strangers();
        Stack<SafeFileHandle> held = new(Limit);
        HoldAll(held);
        var stranger = strangers[0];
        await stranger.ConnectAsync(node.Endpoint.ToIPEndPoint(), Cancellation);
        for (var i = 1; i <= pauses; i++)
        {
            await Awaiting.UntilAsync(() => node.Counters.AcceptErrors.Value >= i);
            for (var other = 0; other < pauses; other++)
            {
                // The listener accepts no connections while the clock stands still.
                node.Transport.TrySendDatagram(node.Endpoint, [1]);
                await node.Sink.Datagrams.NextAsync();
            }

            Assert.Equal(i, node.Counters.AcceptErrors.Value);
            var before = clock.GetTimestamp();
            await Awaiting.UntilAsync(() =>
            {
                clock.AdvanceToNext(TimeSpan.FromMilliseconds(100)); // stands still until the pause begins, which is after the error was counted
                return clock.GetTimestamp() > before;
            });
        }

        while (held.TryPop(out var handle))
        {
            handle.Dispose();
        }

        await stranger.SendAsync(FrameDecoderTests.Frame([2]), Cancellation);
        await Awaiting.UntilAsync(() =>
        {
            clock.Advance(TimeSpan.FromMilliseconds(100));
            return node.Sink.Frames.Reader.TryRead(out var frame) && frame.Packet is [2];
        });
    }

    private static Task<GossipNode> JoinedAsync(LocalCluster cluster, GossipNode seed)
    {
        var options = cluster.Options();
        options.Seeds.Add(seed.Address());
        return GossipNode.StartAsync(options, cancellationToken: Cancellation);
    }

    /// <summary>Opens files until the system's limit is reached.</summary>
    private static void HoldAll(Stack<SafeFileHandle> held)
    {
        try
        {
            while (held.Count < Limit)
            {
                held.Push(File.OpenHandle("/dev/null"));
            }
        }
        catch (IOException)
        {
            return;
        }

        throw new InvalidOperationException($"The process may open more than {Limit} files.");
    }

    /// <summary>Starts all threads of the pool while there are file descriptors, because each new thread needs some.</summary>
    private static void StartThreads()
    {
        ThreadPool.SetMinThreads(Workers, Workers);
        ThreadPool.SetMaxThreads(Workers, Workers);

        // This is never disposed, because the last worker may still read it.
        var begun = new ManualResetEventSlim();
        for (var i = 0; i < Workers; i++)
        {
            ThreadPool.UnsafeQueueUserWorkItem(
                _ =>
                {
                    if (ThreadPool.ThreadCount == Workers)
                    {
                        begun.Set();
                    }

                    begun.Wait(ThreadPatience);
                },
                null);
        }

        begun.Wait(ThreadPatience);
    }

    /// <summary>Loads code in advance, because no assembly can be loaded once no file can be opened.</summary>
    private static void LoadAll()
    {
        StartThreads();
        HashSet<string> seen = [];
        Queue<Assembly> rest = new(AppDomain.CurrentDomain.GetAssemblies());
        while (rest.TryDequeue(out var assembly))
        {
            foreach (var name in assembly.GetReferencedAssemblies().Where(name => seen.Add(name.FullName)))
            {
                try
                {
                    rest.Enqueue(Assembly.Load(name));
                }
                catch (IOException)
                {
                    // Not shipped, so not needed.
                }
            }
        }
    }

    /// <summary>Have their descriptors before there are none left.</summary>
    private sealed class Strangers : IDisposable
    {
        private readonly Socket[] _sockets =
            [.. Enumerable.Range(0, StrangersAtMost).Select(_ => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp))];

        public Socket this[int index] => _sockets[index];

        public void Dispose() => Array.ForEach(_sockets, socket => socket.Dispose());
    }
}
