using System.Globalization;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.SiloProgram.Twins;

/// <summary>Runs one silo or several clients under a steady load. It takes commands from its input, and prints its status.</summary>
internal sealed class Application(IHost[] hosts)
{
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    private volatile int _round;
    private volatile int _roundOfVisits = -1;
    private volatile Task _messageHold = Task.CompletedTask;

    private SiloObserver? Observer => hosts[0].Services.GetService<SiloObserver>();

    private BurstSender? Bursts => hosts[0].Services.GetService<BurstSender>();

    public async Task RunAsync()
    {
        using var reads = new ReadCounter();
        await Task.WhenAll(hosts.Select(static host => host.StartAsync()));
        new Thread(ReadCommands) { IsBackground = true }.Start();

        var shutdown = Task.WhenAll(hosts.Select(static host => host.WaitForShutdownAsync()));
        var stopping = hosts[0].Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        var callers = hosts.Select(static host => new Caller(host.Services)).ToList();
        var visitors = hosts.Select(static host => new Visitor(host.Services)).ToList();
        while (!stopping.IsCancellationRequested)
        {
            await PrintStatusAsync(callers, visitors, reads.Count);
            callers.ForEach(BeginTraffic);
            if (_roundOfVisits == _round)
            {
                visitors.ForEach(visitor => _ = visitor.VisitAsync(_round));
            }

            await Task.Delay(Period);
        }

        await shutdown;
    }

    private static void BlockThreads(TimeSpan time)
    {
        const int MoreThanThePoolGrows = 1000;
        var end = Protocol.Now + time;
        for (var i = 0; i < MoreThanThePoolGrows; i++)
        {
            ThreadPool.QueueUserWorkItem(_ => Protocol.SleepUntil(end));
        }
    }

    /// <summary>Begins calls without waiting for earlier ones, whose timeouts would hide a recovery.</summary>
    private void BeginTraffic(Caller caller)
    {
        if (_round == 0)
        {
            return;
        }

        _ = caller.CallAllAsync(_round);
        if (_messageHold.IsCompleted)
        {
            _ = caller.SendAsync(_round);
        }
    }

    private async Task PrintStatusAsync(List<Caller> callers, List<Visitor> visitors, long reads)
    {
        var view = Observer is { } observer ? await observer.DescribeAsync(_round) : null;
        var visits = visitors.SelectMany(visitor => visitor.VisitsOf(_round));
        var status = new Status(view, [.. callers.Select(static caller => caller.Traffic)], reads, Bursts?.Ended ?? [], [.. visits]);
        Console.WriteLine(Protocol.StatusPrefix + JsonSerializer.Serialize(status, StatusJson.Default.Status));
    }

    private void ReadCommands()
    {
        while (Console.ReadLine() is { } line)
        {
            var words = line.Split(' ');
            var number = int.Parse(words[1], CultureInfo.InvariantCulture);
            switch (Enum.Parse<Command>(words[0]))
            {
                case Command.BeginRound:
                    _round = number;
                    break;
                case Command.Visit:
                    _roundOfVisits = number;
                    break;
                case Command.HoldMessages:
                    _messageHold = Task.Delay(TimeSpan.FromSeconds(number));
                    break;
                case Command.BlockThreads:
                    BlockThreads(TimeSpan.FromSeconds(number));
                    break;
                case Command.Upload when Observer is not null:
                    _ = new Caller(hosts[0].Services).UploadAsync(_round, TimeSpan.FromSeconds(number));
                    break;
                case Command.ReadTable:
                    _ = Observer!.ReadTableAsync(number);
                    break;
                case Command.SendQuickJobs:
                    _ = Bursts!.SendQuickAsync(_round, number);
                    break;
                case Command.SendHangingJobs:
                    _ = Bursts!.SendHangingAsync(_round, number);
                    break;
                case Command.ReleaseJobs:
                    hosts[0].Services.GetRequiredService<JobWorker>().Release(number);
                    break;
            }
        }
    }
}
