using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Orleans.Bench.Features;

namespace Orleans.Bench.Peers;

/// <summary>The limit of the store: three processes exchange its packets, with its cipher and flushes, and do nothing else. This one is a follower, and calls.</summary>
internal sealed class Echo : IDisposable
{
    public const string Argument = "--echo";

    /// <summary>The size of a change that writes a state of three records.</summary>
    private const int WriteBytes = 650;

    private const int AnswerBytes = 100;
    private const int LogBytes = 32 * 1024 * 1024;
    private const int Majority = 2;
    private const int Voters = 3;

    private readonly Process[] _others;
    private readonly EchoLink _toCoordinator;
    private readonly EchoLink _toFollower;
    private int _round;

    public Echo()
    {
        var (coordinator, coordinatorPort) = Start();
        _toCoordinator = EchoLink.Dial(coordinatorPort);
        Vote(EchoLink.Dial(coordinatorPort));
        var (follower, followerPort) = Start($"{coordinatorPort}");
        _toFollower = EchoLink.Dial(followerPort);
        Repeat(() => _toFollower.Receive());
        _others = [coordinator, follower];
    }

    /// <summary>Runs the coordinator, or with its port a follower, until the standard input ends.</summary>
    public static int Serve(string[] coordinatorPort)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        Console.WriteLine(((IPEndPoint)listener.LocalEndpoint).Port);
        if (coordinatorPort is [var port])
        {
            Vote(EchoLink.Dial(int.Parse(port, CultureInfo.InvariantCulture)));
            Vote(EchoLink.Accept(listener));
        }
        else
        {
            Coordinate(EchoLink.Accept(listener), [EchoLink.Accept(listener), EchoLink.Accept(listener)]);
        }

        Console.In.ReadToEnd();
        return 0;
    }

    /// <summary>Plays one round of the benchmark. The calls that are under way at a time share their packets.</summary>
    public FeatureRound Play(FeatureCall call)
    {
        var isRead = call.Feature == Feature.StateRead;
        var first = _round;
        var clock = Stopwatch.StartNew();
        while (clock.Elapsed < FeatureCalls.Round)
        {
            var packet = isRead ? new EchoPacket(++_round, AnswerBytes, Flushes: 0) : new EchoPacket(++_round, call.AtATime * WriteBytes, Flushes: 1);
            _toCoordinator.Send(packet);
            if (isRead)
            {
                _toFollower.Send(packet);
            }

            _toCoordinator.Receive();
        }

        return new FeatureRound((_round - first) * call.AtATime, clock.Elapsed.TotalSeconds);
    }

    public void Dispose()
    {
        foreach (var process in _others)
        {
            process.StandardInput.Close();
            process.WaitForExit();
            process.Dispose();
        }

        _toCoordinator.Dispose();
        _toFollower.Dispose();
    }

    private static (Process Process, int Port) Start(params string[] arguments)
    {
        string[] command = ["exec", typeof(Echo).Assembly.Location, Argument, .. arguments];
        var process = Process.Start(new ProcessStartInfo("dotnet", command) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        return (process, int.Parse(process.StandardOutput.ReadLine()!, CultureInfo.InvariantCulture));
    }

    private static void Coordinate(EchoLink caller, EchoLink[] followers)
    {
        var flush = CreateLog();
        ConcurrentDictionary<int, int> votes = [];
        Array.ForEach(followers, follower => Repeat(() => Count(follower.Receive())));
        Repeat(() =>
        {
            var packet = caller.Receive();
            if (packet.Flushes == 0)
            {
                caller.Send(packet);
                return;
            }

            Array.ForEach(followers, follower => follower.Send(packet));
            flush(packet.Size);
            Count(packet);
        });

        void Count(EchoPacket vote)
        {
            switch (votes.AddOrUpdate(vote.Round, 1, static (_, count) => count + 1))
            {
                case Majority:
                    caller.Send(vote with { Size = AnswerBytes });
                    break;
                case Voters:
                    votes.TryRemove(vote.Round, out _);
                    break;
            }
        }
    }

    private static void Vote(EchoLink link)
    {
        var flush = CreateLog();
        Repeat(() =>
        {
            var packet = link.Receive();
            if (packet.Flushes > 0)
            {
                flush(packet.Size);
            }

            link.Send(packet with { Size = AnswerBytes });
        });
    }

    /// <summary>Creates a log that is allocated in advance. Returns what appends and flushes a number of bytes.</summary>
    private static Action<int> CreateLog()
    {
        var zeros = new byte[LogBytes];
        var log = new FileStream(Path.GetTempFileName(), FileMode.Open, FileAccess.Write, FileShare.Delete, bufferSize: 0);
        File.Delete(log.Name);
        log.Write(zeros);
        log.Flush(flushToDisk: true);
        return size =>
        {
            log.Position = log.Position + size > LogBytes ? 0 : log.Position;
            log.Write(zeros, 0, size);
            log.Flush(flushToDisk: true);
        };
    }

    private static void Repeat(Action step)
    {
        new Thread(Run) { IsBackground = true }.Start();

        void Run()
        {
            try
            {
                while (true)
                {
                    step();
                }
            }
            catch (Exception e) when (e is IOException or InvalidOperationException)
            {
                // The other process has ended.
            }
        }
    }
}
