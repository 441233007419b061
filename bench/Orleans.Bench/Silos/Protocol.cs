using System.Text.Json;

namespace Orleans.Bench.Silos;

// The protocol between a silo's process and its parent: one JSON object per line, commands in and answers out.

/// <summary>The settings of one silo.</summary>
/// <param name="Name">The name of the silo.</param>
/// <param name="ClusterId">Separates its cluster from others on this machine.</param>
/// <param name="SiloPort">The port for other silos.</param>
/// <param name="GatewayPort">The port for clients.</param>
/// <param name="Address">The address of its gossip node.</param>
/// <param name="Seeds">The nodes that make the table.</param>
/// <param name="MissedProbes">How many of Orleans' own probes a silo may miss, or null for Orleans' default.</param>
/// <param name="Network">The network namespace in which the process runs, or null for that of its parent.</param>
internal sealed record SiloSettings(
    string Name, string ClusterId, int SiloPort, int GatewayPort, string Address, string[] Seeds, int? MissedProbes = null, string? Network = null)
{
    /// <summary>The argument that starts a program as a silo. Its settings follow as JSON.</summary>
    public const string Argument = "--silo";

    /// <summary>The key of the gossip node, or null. A silo with a key runs as in production, with metrics.</summary>
    public string? Key { get; init; }

    /// <summary>The data directory of a silo that keeps the table, or null.</summary>
    public string? DataDirectory { get; init; }

    /// <summary>Whether <see cref="DataDirectory"/> may be in memory.</summary>
    public bool AcceptsLoss { get; init; }

    /// <summary>Whether Orleans' <c>EnableConnectionLivenessCheck</c> is off, which makes its probes quicker.</summary>
    public bool IgnoresConnections { get; init; }

    /// <summary>The time of our silos' <c>DeathVotes</c>, or null for the default.</summary>
    public TimeSpan? DeathVotesAfter { get; init; }

    /// <summary>The address of the Redis server that keeps the table in place of gossip, or null.</summary>
    public string? Redis { get; init; }

    /// <summary>Whether a silo on Redis also calls <c>AddGossip</c>, with its key and <see cref="Tags"/>.</summary>
    public bool AddsGossip { get; init; }

    /// <summary>The tags of a silo that calls <c>AddGossip</c>.</summary>
    public string[] Tags { get; init; } = [];

    /// <summary>Whether the silo calls <c>AddGossipPlacement</c>, with <c>DrainOnStop</c>.</summary>
    public bool AddsPlacement { get; init; }

    /// <summary>Whether <c>ShouldMigrate</c> asks for the migration of all grains.</summary>
    public bool Migrates { get; init; }

    /// <summary>The address of the Redis server that keeps the state of grains, or null.</summary>
    public string? Storage { get; init; }

    /// <summary>Whether the silo calls <c>AddDistributedGrainDirectory</c>.</summary>
    public bool UsesDistributedDirectory { get; init; }

    /// <summary>The names of the grain classes that the silo does not host.</summary>
    public string[] MissingClasses { get; init; } = [];

    /// <summary>Whether the silo logs nothing. Orleans would warn of each call that times out.</summary>
    public bool IsQuiet { get; init; }

    /// <summary>The certificate and key for Orleans' TLS, or null.</summary>
    public byte[]? Certificate { get; init; }

    /// <summary>The silo's grain call filters.</summary>
    public CallFilters Filters { get; init; }

    /// <summary>The address of the NATS server for its streams, or null.</summary>
    public string? Nats { get; init; }

    /// <summary>The silo's stream provider.</summary>
    public Streams.StreamKind Streams { get; init; }

    /// <summary>The peers of a silo whose features are measured, or null.</summary>
    public Features.FeaturePeers? Peers { get; init; }

    /// <summary>How the silo guards Orleans' ports, or null for the default.</summary>
    public Clustering.Gossip.GrainConnections? GrainConnections { get; init; }
}

internal enum CallFilters
{
    None,

    /// <summary>A filter reads the user, and admits each call.</summary>
    Incoming,

    /// <summary>An outgoing filter also sets the user.</summary>
    Both,
}

/// <summary>A command to a silo.</summary>
/// <param name="Number">Identifies the command in its answer.</param>
/// <param name="Verb">One of <see cref="Silos.Verb"/>.</param>
/// <param name="Word">The argument of the verb.</param>
internal sealed record Command(int Number, string Verb, string Word);

/// <summary>The commands that a silo accepts.</summary>
internal static class Verb
{
    /// <summary>Returns a <see cref="SiloReport"/>.</summary>
    public const string Report = "report";

    /// <summary>Returns the time when the silo first saw the silo of an address as dead, or null.</summary>
    public const string Death = "death";

    /// <summary>Returns the number of active silos. Unlike a report, it needs no gossip node.</summary>
    public const string Count = "count";

    /// <summary>Calls a number of grains until each has answered, and returns the number of their silos.</summary>
    public const string CallAll = "call-all";

    /// <summary>Returns the silo's address.</summary>
    public const string Address = "address";

    /// <summary>Prepares calls that do not need the silo with an address.</summary>
    public const string PrepareBystanders = "prepare-bystanders";

    /// <summary>Makes those calls, and returns the failed ones.</summary>
    public const string CallBystanders = "call-bystanders";

    /// <summary>Calls new grains of a class, and returns the seconds.</summary>
    public const string CallNew = "call-new";

    /// <summary>Deactivates the silo's share of those grains, and returns their number.</summary>
    public const string DeactivateNew = "deactivate-new";

    /// <summary>Cordons the silo, and returns whether it is cordoned.</summary>
    public const string Cordon = "cordon";

    /// <summary>Drains the silo, and returns the text of the report.</summary>
    public const string Drain = "drain";

    /// <summary>Lifts the cordon, and returns whether the silo is cordoned.</summary>
    public const string Uncordon = "uncordon";

    /// <summary>Plays a round of messages to all silos, and returns their number.</summary>
    public const string Send = "send";

    /// <summary>Returns the milliseconds that calls take beside a handler that blocks.</summary>
    public const string SendAroundBlock = "send-around-block";

    /// <summary>Returns the microseconds of processor time that the process has used.</summary>
    public const string ProcessorTime = "processor-time";

    /// <summary>Begins a number of messages to the other silo, which is paused, and returns what each costs.</summary>
    public const string PileUpMessages = "pile-up-messages";

    /// <summary>Does the same with calls of a grain service.</summary>
    public const string PileUpCalls = "pile-up-calls";

    /// <summary>Calls the other silo at a fixed rate, and returns what became of the calls.</summary>
    public const string SendSteadily = "send-steadily";

    /// <summary>Writes to the store, to etcd or to a grain for a while, and returns what became of the calls.</summary>
    public const string Write = "write";

    /// <summary>Returns the number of events that the silo's consumers have handled.</summary>
    public const string HandledEvents = "handled-events";

    /// <summary>Returns the milliseconds that single events have taken.</summary>
    public const string EventDelays = "event-delays";

    /// <summary>Repeats a call of a feature for one round.</summary>
    public const string Repeat = "repeat";

    /// <summary>Lets the silo receive byte streams.</summary>
    public const string ServeByteStreams = "serve-byte-streams";

    /// <summary>Returns the bytes that the process has allocated.</summary>
    public const string Allocated = "allocated";

    /// <summary>Returns the bytes of the live objects.</summary>
    public const string Heap = "heap";

    /// <summary>Returns the seconds that the process has spent compiling.</summary>
    public const string Compiled = "compiled";
}

/// <summary>The answer: a result, or an error.</summary>
internal sealed record Answer(int Number, JsonElement? Result, string? Error);

/// <summary>The address of a silo, and its view of the cluster and the table.</summary>
/// <param name="Silo">The address.</param>
/// <param name="View">The state of each silo, by address.</param>
/// <param name="Acceptors">The number of voters.</param>
/// <param name="Diagnosis">The problem of the table, or an empty text.</param>
internal sealed record SiloReport(string Silo, Dictionary<string, string> View, int Acceptors, string Diagnosis)
{
    public int Active => View.Values.Count(static state => state == "Active");
}
