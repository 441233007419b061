namespace Node;

/// <summary>The state of a node, and what it knows about the cluster.</summary>
internal sealed partial record NodeReport(
    string Name, string Id, string Address, MemberReport[] Members, TableReport Table, string[] Received, DeathReport[] Deaths, long MemoryBytes, int Handles);

/// <summary>A member, as a node sees it.</summary>
internal sealed record MemberReport(string Name, string Id, string Address, string State, string[] Tags);

/// <summary>The table, as a node knows it.</summary>
internal sealed record TableReport(string Incarnation, int? Version, bool IsInCharge, bool HasSeat, int Acceptors, string Diagnosis);

/// <summary>
/// The time at which a node saw another node as dead. It comes from the machine's monotonic clock, which all containers on the machine share.
/// </summary>
internal sealed record DeathReport(string Name, long At);

/// <summary>The result of a message for one target.</summary>
internal sealed record SendReport(string Id, string Outcome, string? Error);

/// <summary>A silo, as another silo sees it.</summary>
internal sealed record SiloReport(string Silo, string Status);

/// <summary>The answer of a grain.</summary>
internal sealed record CallReport(long Key, string Activation);

/// <summary>
/// One line in the history of a node's table operations. Each operation has two lines with the same number: one when it begins, and one with its
/// result. The second line is missing if the operation threw, or if the process ended first. Times come from the machine's monotonic clock.
/// </summary>
internal sealed record HistoryLine(int Number, string Kind, long Begun, long? Ended = null)
{
    public string? Key { get; init; }

    public string? Value { get; init; }

    /// <summary>The etag of the row to replace.</summary>
    public string? RowEtag { get; init; }

    /// <summary>The version that a write expects, or that a read returned.</summary>
    public int Version { get; init; }

    public string Etag { get; init; } = "";

    /// <summary>Whether a write succeeded.</summary>
    public bool? Won { get; init; }

    /// <summary>The rows that a read returned.</summary>
    public HistoryRow[]? Rows { get; init; }
}

/// <summary>A row that a read returned.</summary>
internal sealed record HistoryRow(string Key, string Value, string Etag);
