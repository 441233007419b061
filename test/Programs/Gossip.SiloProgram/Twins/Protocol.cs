using System.Globalization;
using System.Text.Json.Serialization;

namespace Gossip.SiloProgram.Twins;

/// <summary>How silos and clients find their cluster.</summary>
internal enum Way
{
    /// <summary>Redis without this library: the control.</summary>
    Redis,

    /// <summary>Redis and <c>AddGossip()</c>.</summary>
    Beside,

    /// <summary><c>UseGossipClustering()</c>.</summary>
    Alone,
}

internal enum Role
{
    Silo,
    Clients,
    Sidecar,
}

/// <summary>The first word of a line of input. A number follows it.</summary>
internal enum Command
{
    /// <summary>Calls the grains of the round with this number, and sends messages.</summary>
    BeginRound,

    /// <summary>Makes one <see cref="Visit"/> a second during the round with this number.</summary>
    Visit,

    /// <summary>Sends no message for this number of seconds.</summary>
    HoldMessages,

    /// <summary>Blocks the thread pool for this number of seconds.</summary>
    BlockThreads,

    /// <summary>Fills this silo's link with large grain calls for this number of seconds.</summary>
    Upload,

    /// <summary>Reads the membership table at the end of the round with this number.</summary>
    ReadTable,

    /// <summary>Gives this number of quick jobs to all silos at once.</summary>
    SendQuickJobs,

    /// <summary>Gives this number of jobs to all silos at once, which hang until <see cref="ReleaseJobs"/>.</summary>
    SendHangingJobs,

    /// <summary>Ends the hanging jobs of the round with this number.</summary>
    ReleaseJobs,
}

internal enum JobKind
{
    Quick,
    Hanging,
}

/// <summary>The constants and the clock that the program and its test share.</summary>
internal static class Protocol
{
    public const string Application = "twin";

    public const int MostSilos = 5;

    /// <summary>The number of Orleans clients. They share one process, which saves most of their start.</summary>
    public const int Clients = 5;

    /// <summary>Clients call only some of the grains, which saves processor time.</summary>
    public const int GrainsOfClient = 3;

    /// <summary>The setting that turns off Orleans' <c>EnableConnectionLivenessCheck</c>.</summary>
    public const string IgnoresConnections = nameof(IgnoresConnections);

    /// <summary>The setting for a client's <c>GatewayListRefreshPeriod</c>.</summary>
    public const string GatewayRefresh = nameof(GatewayRefresh);

    public const int SidecarPort = 15001;

    /// <summary>Marks a sidecar's own packets, which must not be redirected to it.</summary>
    public const int SidecarMark = 1;

    public const string SidecarWaits = "The sidecar waits for a line of input.";
    public const string SidecarListens = "The sidecar listens.";
    public const string StatusPrefix = "status ";

    /// <summary>Gets the time since the machine started, which is the same in all its processes.</summary>
    public static TimeSpan Now => TimeSpan.FromMilliseconds(Environment.TickCount64);

    public static string GrainKey(int round, int number) => $"{round}.{number}";

    public static bool IsCalledByClients(string grainKey) => int.Parse(grainKey.Split('.')[1], CultureInfo.InvariantCulture) < GrainsOfClient;

    public static void SleepUntil(TimeSpan time) => Thread.Sleep((int)Math.Max(0, (time - Now).TotalMilliseconds));
}

/// <summary>The state of a process, which it prints each second after its start. <c>Reads</c> counts its reads from the voters.</summary>
internal sealed record Status(SiloView? Silo, Traffic[] Traffic, long Reads, Burst[] Bursts, Visit[] Visits);

/// <summary>A call that any silo could have answered. <c>Silo</c> is null if it failed.</summary>
internal sealed record Visit(int Round, TimeSpan Began, string? Silo);

/// <summary>The jobs of one command, which have all ended, and the first error among them.</summary>
internal sealed record Burst(int Round, JobKind Kind, int Failed, string? Error);

/// <summary>A silo's view. <c>Changing</c> has the silos that are neither active nor dead.</summary>
internal sealed record SiloView(string Address, string[] Active, string[] Changing, Voting? Voting, Activation[] Activations, TableCopy? Table);

internal sealed record Voting(bool IsVoter, bool IsCoordinator, int Voters, string Diagnosis);

/// <summary>When the latest successful calls and message of a silo or client began, and the latest errors.</summary>
internal sealed record Traffic(TimeSpan CallsWorked, string? CallError, TimeSpan MessageWorked, int Receivers, string? MessageError)
{
    /// <summary>Gets when the latest run of successful calls began to be answered. After an outage, that is the time of the recovery.</summary>
    public TimeSpan CallsResumed { get; init; }

    public int FailedCalls { get; init; }
}

/// <summary>An activation of a grain, with the times of its first and last call.</summary>
internal sealed record Activation(int Round, string Grain, TimeSpan First, TimeSpan Last);

internal sealed record TableCopy(int Round, Vote[] Votes);

internal sealed record Vote(string Voter, string Suspect, DateTime Time);

[JsonSerializable(typeof(Status))]
internal sealed partial class StatusJson : JsonSerializerContext;
