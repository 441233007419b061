using System.CommandLine;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Options;

namespace Gossip.Tool;

/// <summary>Diagnoses why a cluster does not form. It contacts only the configured seeds and the members that they report.</summary>
internal static class DoctorVerb
{
    /// <summary>The largest clock difference that is not reported as a problem. Synchronised clocks differ by less.</summary>
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromSeconds(1);

    /// <summary>The age after which a failed probe is ignored.</summary>
    private static readonly TimeSpan MaxProbeAge = TimeSpan.FromMinutes(5);

    /// <summary>The number of timed-out UDP probes that still counts as normal, because any network loses a few datagrams.</summary>
    private const int ToleratedProbeTimeouts = 2;

    internal enum Verdict
    {
        Good,
        Note,
        Problem,
    }

    public static Command Create() => new Verb(
        "doctor",
        "Find out why a cluster does not form: options, ports, names, keys, clocks and versions.",
        RunAsync,
        "gossip doctor",
        "gossip doctor --config /etc/app/appsettings.json",
        "gossip doctor --seed 10.0.0.4 --json");

    private static async Task<int> RunAsync(Call call)
    {
        var hasProblem = false;
        try
        {
            await foreach (var finding in ExamineAsync(call))
            {
                hasProblem |= finding.Verdict == Verdict.Problem;
                call.Output.Line(
                    finding,
                    $"{finding.Verdict switch { Verdict.Good => "ok     ", Verdict.Note => "note   ", _ => "PROBLEM" }}  {finding.Subject}: {finding.Text}");
            }
        }
        catch (OptionsValidationException e)
        {
            foreach (var failure in e.Failures)
            {
                call.Output.Line(new Finding("options", Verdict.Problem, failure), $"PROBLEM  options: {failure}");
            }

            return ExitCode.Usage;
        }

        return hasProblem ? ExitCode.Failed : ExitCode.Success;
    }

    private static async IAsyncEnumerable<Finding> ExamineAsync(Call call)
    {
        var options = call.Nodes.ReadOptions(static _ => { });
        yield return new(
            "names",
            Verdict.Good,
            $"ClusterName is '{options.ClusterName}'{(options.ServiceId.Length > 0 ? $", ServiceId is '{options.ServiceId}'" : "")}. "
            + "They must be the same on all nodes.");
        var keys = options.EncryptionKeys.Select(static key => GossipKeys.Describe(key)).Select(static key => $"{key.Id} ({key.Fingerprint})");
        yield return options.EncryptionKeys.Count > 0
            ? new("keys", Verdict.Good, $"{string.Join(", ", keys)}. All nodes must have the first key.")
            : new("keys", Verdict.Note, "No keys are configured, so traffic is not encrypted, and nodes with EncryptionKeys refuse this node.");
        yield return CheckBindAddress(options);

        var (seeds, seedsError) = await ReadSeedsAsync(call.Nodes.ReadOptions(NodeSettings.ConfigureAsClient), call.Token);
        if (seedsError is not null)
        {
            yield return new("seeds", Verdict.Problem, seedsError);
        }
        else if (seeds.Count == 0)
        {
            yield return new(
                "seeds",
                Verdict.Problem,
                "No seed is configured, so a node can only find other nodes on the same machine. "
                + "Set Gossip:Seeds to the address of another node, or pass an address with --seed. For a node on this machine: --seed 127.0.0.1:11511.");
        }

        if (seeds.Count == 0)
        {
            yield break;
        }

        var node = await call.Nodes.GetNodeAsync(call.Token);
        foreach (var result in await node.JoinAsync(seeds, call.Token))
        {
            yield return new(
                "seed", result.Succeeded ? Verdict.Good : Verdict.Problem, result.Error?.Message ?? $"{result.Address} answers, and accepts this node.");
        }

        var members = node.View.Members.Where(static member => !member.IsLocal).ToList();
        var clockFindings = await Task.WhenAll(members.Where(static member => member.IsPresent).Select(member => CompareClocksAsync(node, member, call.Token)));
        var datagramFindings = await Task.WhenAll(members.Where(static member => member.IsPresent).Select(async member =>
            FindDatagramProblem(await node.ExplainAsync(member.Id, call.Token), TimeProvider.System.GetUtcNow()) is { } problem
                ? new Finding(Subject(member), Verdict.Note, problem)
                : null));
        foreach (var finding in members.SelectMany(member => Examine(member, options)).Concat(clockFindings).Concat(datagramFindings.OfType<Finding>()))
        {
            yield return finding;
        }
    }

    /// <summary>Checks whether a member answers probes over TCP but not over UDP, based on the failed probes that other members have recorded.</summary>
    public static string? FindDatagramProblem(Explanation? explanation, DateTimeOffset now)
    {
        var recent = explanation?.Evidence.Where(evidence => now - evidence.Time < MaxProbeAge).Select(static evidence => evidence.Kind).ToList() ?? [];
        return recent.Count(static kind => kind == EvidenceKind.DirectProbeTimedOut) > ToleratedProbeTimeouts
            && !recent.Exists(static kind => kind is EvidenceKind.StreamProbeTimedOut or EvidenceKind.StreamProbeRefused)
            ? "It often answers other members over TCP only. Open its port for UDP too, in all firewalls between the nodes."
            : null;
    }

    /// <summary>Gets the configured seeds plus those in the SeedsFile, and an error message if that file cannot be read.</summary>
    private static async Task<(IReadOnlyList<string> Seeds, string? Problem)> ReadSeedsAsync(GossipOptions options, CancellationToken cancellationToken)
    {
        if (options.SeedsFile is not { } file)
        {
            return ([.. options.Seeds], null);
        }

        try
        {
            return ([.. options.Seeds, .. await SeedProvider.FromFile(file).GetSeedsAsync(cancellationToken)], null);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return ([.. options.Seeds], $"SeedsFile is '{file}': {e.Message.TrimEnd('.')}.");
        }
    }

    /// <summary>Checks whether the application's bind address is available, by binding to it.</summary>
    private static Finding CheckBindAddress(GossipOptions options)
    {
        if (options.BindAddress is null)
        {
            return new("port", Verdict.Note, "BindAddress is not set, so the node listens on loopback, and other machines cannot reach it.");
        }

        if (!IPEndPoint.TryParse(options.BindAddress, out var endpoint) || endpoint.Port == 0)
        {
            return new("port", Verdict.Note, $"BindAddress is {options.BindAddress}. It was not tested, because it is not an IP address with a fixed port.");
        }

        try
        {
            using var tcp = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            using var udp = new Socket(endpoint.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            tcp.Bind(endpoint);
            udp.Bind(endpoint);
            return new("port", Verdict.Good, $"{endpoint} is free for both TCP and UDP.");
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            return new(
                "port",
                Verdict.Note,
                $"{endpoint} is in use. That is expected if the node is running. Otherwise, stop the other process or change BindAddress.");
        }
        catch (SocketException e)
        {
            return new(
                "port",
                Verdict.Problem,
                $"This machine cannot listen at {endpoint}: {e.Message}. Set BindAddress to an address of this machine, or to 0.0.0.0:{endpoint.Port}.");
        }
    }

    /// <summary>
    /// Compares a member's clock with the local clock. If the member's time falls between sending the request and receiving the reply, the difference
    /// counts as zero.
    /// </summary>
    private static async Task<Finding> CompareClocksAsync(GossipNode node, ClusterMember member, CancellationToken cancellationToken)
    {
        var before = TimeProvider.System.GetUtcNow();
        var time = (await node.GetActivityAsync(member.Id, cancellationToken))?.Time;
        var after = TimeProvider.System.GetUtcNow();
        var (difference, direction) = time < before ? (before - time.Value, "behind") : time > after ? (time.Value - after, "ahead of") : (TimeSpan.Zero, "");
        return time is null ? new(Subject(member), Verdict.Note, "It did not report its time. It may be overloaded, or have an older version of the library.")
            : difference <= ClockTolerance ? new(Subject(member), Verdict.Good, "Its clock agrees with that of this machine.")
            : new(Subject(member), Verdict.Problem, string.Create(
                CultureInfo.InvariantCulture,
                $"Its clock is {difference.TotalSeconds:0.0} s {direction} that of this machine. Synchronise both with NTP, for example with chrony."));
    }

    private static string Subject(ClusterMember member) => $"member {member.Id.DisplayName} at {MemberHelpers.Address(member)}";

    private static IEnumerable<Finding> Examine(ClusterMember member, GossipOptions options)
    {
        var subject = Subject(member);
        yield return member.State switch
        {
            MemberState.Alive or MemberState.Leaving or MemberState.Left => new(subject, Verdict.Good, $"It is {member.State}."),
            MemberState.Dead =>
                new(subject, Verdict.Problem, "It is dead: it crashed, or the others cannot reach that address. "
                    + "If it is running, set its AdvertiseAddress to an address that they can reach, and open UDP and TCP."),
            _ => new(subject, Verdict.Note, $"It is {member.State}."),
        };
        if (member.IsPresent && member.ApplicationVersion != options.ApplicationVersion)
        {
            yield return new(subject, Verdict.Note, $"Its ApplicationVersion is '{member.ApplicationVersion}', but here it is '{options.ApplicationVersion}'.");
        }

        if (member.Protocol.Min > ProtocolVersions.Supported.Max || member.Protocol.Max < ProtocolVersions.Supported.Min)
        {
            yield return new(
                subject,
                Verdict.Problem,
                $"It supports protocol version {member.Protocol}, but this tool supports {ProtocolVersions.Supported}. Upgrade whichever is older.");
        }
    }

    internal sealed record Finding(string Subject, Verdict Verdict, string Text);
}
