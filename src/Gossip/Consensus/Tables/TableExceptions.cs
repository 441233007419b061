namespace Gossip;

/// <summary>Thrown when a key, a row or the table would exceed its limit. Nothing was changed.</summary>
public sealed class TableLimitException : GossipException
{
    /// <summary>Creates the exception.</summary>
    public TableLimitException(string subject, long size, long limit, string remedy)
        : base($"{subject} would be {size}, but the limit is {limit}. {remedy}")
    {
        Size = size;
        Limit = limit;
    }

    /// <summary>
    /// The requested size, in the unit that the message names. For a full table, it is an estimate based on the table that this node last saw.
    /// </summary>
    public long Size { get => Get(0L); private init => Set(value); }

    /// <summary>The limit, in the same unit.</summary>
    public long Limit { get => Get(0L); private init => Set(value); }
}

/// <summary>
/// Thrown when an update would make a terminal row non-terminal (see <see cref="TableRow.IsTerminal"/>). Nothing was changed, and a retry does not help. Insert
/// a new row under another key instead.
/// </summary>
public sealed class TableRowTerminalException : GossipException
{
    /// <summary>Creates the exception.</summary>
    public TableRowTerminalException(string key)
        : base($"The row '{key}' is terminal and cannot become non-terminal again. Insert a new row under another key.") => Key = key;

    /// <summary>The key of the row.</summary>
    public string Key { get => Get(""); private init => Set(value); }
}

/// <summary>Thrown when the table's voters do not recognize an operation, because they run an older version of this library. Nothing was changed.</summary>
public sealed class TableOperationUnknownException : GossipException
{
    /// <summary>Creates the exception.</summary>
    public TableOperationUnknownException(string operation)
        : base($"The voters of the table do not know the operation {operation}, because they run an older version of this library. "
            + "Upgrade all nodes to the version that this node runs.")
    {
    }
}
