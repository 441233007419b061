namespace Orleans.Clustering.Gossip;

/// <summary>The table that a running silo uses. It differs from the <see cref="TableMode"/> only if <see cref="InheritedTable"/> has found ours.</summary>
internal sealed class TableInUse(TableMode mode)
{
    private volatile TableSearch _search;

    public TableSearch Search { get => _search; set => _search = value; }

    public bool IsOurs => mode.IsOurs || Search == TableSearch.FoundOurs;

    public bool IsBeside => mode.IsBeside && !IsOurs;
}

/// <summary>The state of the search for the table that a cluster runs on.</summary>
internal enum TableSearch
{
    /// <summary>The program's calls decide.</summary>
    Needless,
    Open,
    FoundOurs,
    FoundOther,
}
