using System.Text.Json;

namespace Gossip.SiloProgram.Table;

/// <summary>A silo that shows its membership table. It reads one <see cref="Question"/> a line, and prints an <see cref="Answer"/> for each.</summary>
internal static class TableProtocol
{
    public const string Application = "table";
    public const string AnswerPrefix = "@answer ";
}

/// <summary>The settings of one silo.</summary>
/// <param name="Name">The name of the silo.</param>
/// <param name="ClusterId">Separates its cluster from others on this machine.</param>
/// <param name="SiloPort">The port for other silos.</param>
/// <param name="GatewayPort">The port for clients.</param>
/// <param name="Address">The address of its gossip node.</param>
/// <param name="Seeds">The nodes that make the table.</param>
internal sealed record SiloSettings(string Name, string ClusterId, int SiloPort, int GatewayPort, string Address, string[] Seeds)
{
    public string? DataDirectory { get; init; }

    /// <summary>How many of Orleans' own probes a silo may miss, or null for Orleans' default.</summary>
    public int? MissedProbes { get; init; }

    public TimeSpan? PauseLimit { get; init; }
}

internal enum Verb
{
    /// <summary>Answers with a <see cref="SiloReport"/>.</summary>
    Report,

    /// <summary>Answers with the time at which the silo with an address was first seen as dead, or null.</summary>
    Death,

    /// <summary>Reads the table, and answers with its version.</summary>
    Read,

    /// <summary>Inserts a row, and answers whether the table took it.</summary>
    Write,

    /// <summary>Calls the grain with a number, and answers with the address of its silo.</summary>
    Call,
}

internal sealed record Question(int Number, Verb Verb, string Word);

/// <summary>A result, or an error.</summary>
internal sealed record Answer(int Number, JsonElement? Result, string? Error);

/// <summary>The address of a silo, and its view of the cluster and the table.</summary>
/// <param name="Silo">The address.</param>
/// <param name="View">The state of each silo, by address.</param>
/// <param name="IsInCharge">Whether its node is the coordinator of the table.</param>
/// <param name="HasSeat">Whether its node is a voter of the table.</param>
/// <param name="Acceptors">The number of voters.</param>
/// <param name="Diagnosis">The problem of the table, or an empty text.</param>
internal sealed record SiloReport(string Silo, Dictionary<string, string> View, bool IsInCharge, bool HasSeat, int Acceptors, string Diagnosis)
{
    public int Active => View.Values.Count(static state => state == "Active");
}
