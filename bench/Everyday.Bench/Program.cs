using System.ComponentModel;
using System.Globalization;
using Everyday.Bench;

const int DefaultRuns = 5;
if (args is [Agent.Verb, ..])
{
    Agent.Run(AgentSettings.Parse(args[1..]));
    return 0;
}

var runs = DefaultRuns;
if (args is not ([] or ["messages" or "floors" or "writes" or "store" or "farm", ..])
    || args.Length > 3 || (args.Length > 1 && !(int.TryParse(args[1], CultureInfo.InvariantCulture, out runs) && runs > 0)))
{
    await Console.Error.WriteLineAsync("""
        messages [RUNS [TEXT]]   topics, messages and requests, beside NATS and Redis (needs nats-server and redis-server)
        floors [RUNS [TEXT]]     publications in a minimal program on bare sockets, to which the library's steps are added one by one
        writes [RUNS [TEXT]]     the same for a batch of writes, and for a read (needs etcd)
        store [RUNS [TEXT]]      the store, beside etcd (needs etcd)
        farm [RUNS [TEXT]]       the cache and SignalR, beside Microsoft's providers for Redis (needs redis-server)

        TEXT chooses the rows whose name contains it. The exit code is 1 if a measurement failed.
        """);
    return 2;
}

using var interrupt = new CancellationTokenSource();
Console.CancelKeyPress += (_, e) =>
{
    e.Cancel = true;
    interrupt.Cancel();
};

var suite = args.Length == 0 ? Suite.Messages : Enum.Parse<Suite>(args[0], ignoreCase: true);
var rows = Row.Of(suite).Where(row => row.Name.Contains(args.ElementAtOrDefault(2) ?? "", StringComparison.Ordinal));
using var campaign = new Campaign(runs, suite, interrupt.Token);
try
{
    return await campaign.RunAsync(rows) ? 0 : 1;
}
catch (Exception e) when (e is Win32Exception or IOException or TimeoutException or OperationCanceledException)
{
    await Console.Error.WriteLineAsync(e.Message);
    return 1;
}
