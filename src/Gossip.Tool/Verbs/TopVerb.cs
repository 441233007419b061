using System.CommandLine;
using System.Globalization;

namespace Gossip.Tool;

/// <summary>Shows the load of the members as it changes.</summary>
internal static class TopVerb
{
    private static readonly TimeSpan DefaultPeriod = TimeSpan.FromSeconds(2);

    public static Command Create()
    {
        var key = new Option<string>("--key")
        {
            Description = "A metadata key in which members publish their load",
            HelpName = "KEY",
            DefaultValueFactory = static _ => "load",
        };
        var period = CommonOptions.Duration("--every", "The time over which messages are counted. Default: 2s");
        var once = new Option<bool>("--once") { Description = "Measure once and exit" };
        return new Verb(
            "top",
            "Show each member's message rates, handlers and load, busiest first, until Ctrl+C.",
            RunAsync,
            "gossip top",
            "gossip top --key queue --every 10s",
            "gossip top --once --json")
        {
            key, period, once,
        };

        async Task<int> RunAsync(VerbContext call)
        {
            var node = await call.JoinAsync();
            using var timer = new PeriodicTimer(call.Get(period) ?? DefaultPeriod);
            var last = await MeasureAsync(node, call.Token);
            while (await timer.WaitForNextTickAsync(call.Get(once) ? call.Token : call.RunUntilCancelled()))
            {
                var next = await MeasureAsync(node, call.Token);
                call.Output.Redraw(
                    [.. next.Values.Select(sample => Row.Of(sample, last.GetValueOrDefault(sample.Member.Instance), call.Get(key)!))
                        .OrderByDescending(static row => row.Load)
                        .ThenByDescending(static row => row.Received)],
                    new("NODE", static row => row.Node.DisplayName),
                    new("ADDRESS", static row => row.Address),
                    new("STATE", static row => row.State.ToString()),
                    new("LOAD", static row => FormatNumber(row.Load)),
                    new("IN/S", static row => FormatNumber(row.Received)),
                    new("OUT/S", static row => FormatNumber(row.Sent)),
                    new("RUNNING", static row => FormatNumber(row.Activity?.HandlersRunning)),
                    new("WAITING", static row => FormatNumber(row.Activity?.MessagesWaiting)),
                    new("ERRORS", static row => FormatNumber(row.Activity?.HandlerErrors)),
                    new("ANSWER", static row => row.Activity is null ? "none" : $"{FormatNumber(row.Milliseconds)} ms"),
                    new("TAGS", static row => row.Tags));
                if (call.Get(once))
                {
                    break;
                }

                last = next;
            }

            return ExitCode.Success;
        }
    }

    private static string FormatNumber(double? value) => value?.ToString("0.##", CultureInfo.InvariantCulture) ?? "";

    private static async Task<Dictionary<NodeInstance, Sample>> MeasureAsync(GossipNode node, CancellationToken cancellationToken)
    {
        var samples = await Task.WhenAll(MemberHelpers.Members(node).Where(static member => member.IsPresent).Select(async member =>
        {
            var start = TimeProvider.System.GetTimestamp();
            return new Sample(member, await node.GetActivityAsync(member.Id, cancellationToken), start, TimeProvider.System.GetElapsedTime(start));
        }));
        return samples.ToDictionary(static sample => sample.Member.Instance);
    }

    /// <summary>A measurement of one member. <c>Activity</c> is null if the member did not answer.</summary>
    internal sealed record Sample(ClusterMember Member, NodeActivity? Activity, long Time, TimeSpan RoundTrip);

    internal sealed record Row(
        NodeId Node, string Address, MemberState State, double? Load, double? Received, double? Sent, double Milliseconds, NodeActivity? Activity, string Tags)
    {
        public static Row Of(Sample current, Sample? previous, string key)
        {
            var seconds = previous is null ? 0 : TimeProvider.System.GetElapsedTime(previous.Time, current.Time).TotalSeconds;
            return new Row(
                current.Member.Id,
                MemberHelpers.Address(current.Member),
                current.Member.State,
                current.Member.Metadata.TryConvert(key, out double load) ? load : null,
                Rate(current.Activity?.MessagesReceived - previous?.Activity?.MessagesReceived),
                Rate(current.Activity?.MessagesSent - previous?.Activity?.MessagesSent),
                current.RoundTrip.TotalMilliseconds,
                current.Activity,
                MemberHelpers.Tags(current.Member));

            double? Rate(long? count) => seconds > 0 ? count / seconds : null;
        }
    }
}
