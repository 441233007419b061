namespace Gossip.World;

/// <summary>How a cluster is configured.</summary>
/// <param name="Nodes">The number of members at the start.</param>
/// <param name="Seeds">How many of the first machines are the seeds. With 0, the platform lists all instances, and <c>InitialNodes</c> is set.</param>
/// <param name="Directories">Which instances have a data directory.</param>
/// <param name="IsLaptop">Whether all instances run on one machine, without seeds or addresses.</param>
internal sealed record Layout(int Nodes, int Seeds, Directories Directories = Directories.None, bool IsLaptop = false)
{
    public bool IsListedByPlatform => Seeds == 0 && !IsLaptop;

    /// <summary>Whether the platform's list is declared to have all instances, in place of <c>InitialNodes</c>.</summary>
    public bool ListsAll { get; init; }

    /// <summary>Whether the instances announce a silo port, and listen there.</summary>
    public bool HasSiloPorts { get; init; }

    /// <summary>Whether the instances have the names of a StatefulSet.</summary>
    public bool IsNumbered { get; init; }

    public bool IsTcpOnly { get; init; }

    /// <summary>The setting at the first start.</summary>
    public TableFounding Founding { get; init; } = TableFounding.Default;

    /// <summary>How many of the first instances are programs on one machine.</summary>
    public int Crowd { get; init; } = 1;

    public int MinVoters { get; init; } = 1;

    /// <summary>The zones that the machines get in turn, each named by a letter.</summary>
    public string Zones { get; init; } = "";

    public string ZoneOf(int machine) => Zones.Length == 0 ? "" : $"{Zones[(machine - 1) % Zones.Length]}";
}

internal enum Directories
{
    None,
    Some,
    All,
}

/// <summary>A place for a member: a machine, with its disk if it has one.</summary>
internal sealed class Instance(int machine, SimulatedDisk? disk)
{
    public int Machine { get; set; } = machine;

    public SimulatedDisk? Disk { get; set; } = disk;

    /// <summary>When its disk was copied from that of another instance, or null.</summary>
    public TimeSpan? CopiedAt { get; init; }

    /// <summary>The latest process, which may have ended.</summary>
    public NodeProcess Process { get; set; } = null!;

    public GossipNode Node => Process.Node;

    /// <summary>Whether the platform keeps it running. False after it was scaled away.</summary>
    public bool IsWanted { get; set; } = true;

    public override string ToString() => $"n{Machine}";
}
