namespace Gossip.World;

/// <summary>A platform's list of all instances. Each lookup can be late by its own time, so that the answers flap and differ between nodes, or fail.</summary>
internal sealed class PlatformList(Deployment cluster)
{
    private readonly List<(TimeSpan Since, int[] Machines)> _history = [];
    private readonly Dictionary<int, int[]> _lastStates = [];
    private readonly List<(TimeSpan At, int Reader, int[] Machines)> _answers = [];

    /// <summary>Gets how many seconds late a machine's next answer is.</summary>
    public Func<int, double> Lag { get; set; } = static _ => 0;

    /// <summary>Changes the answer for a machine, or throws.</summary>
    public Func<int, int[], int[]> Distort { get; set; } = static (_, machines) => machines;

    /// <summary>Whether a random scenario has made the answers late, or lets them fail.</summary>
    public bool IsBad { get; set; }

    /// <summary>The listed machines on which no node runs.</summary>
    public List<int> Stuck { get; } = [];

    public ISeedProvider For(int machine) => new Provider(() => LookUp(machine));

    /// <summary>Whether a reader's last answer came from a time at which a machine was not listed.</summary>
    public bool HasOmitted(int machine, int reader) => _lastStates.GetValueOrDefault(reader)?.Contains(machine) == false;

    /// <summary>Whether two processes read this list, and no answer since the first one started has named either to the other.</summary>
    public bool HasHidden(NodeProcess started, NodeProcess running) =>
        cluster.Layout.ListsAll
        && !HasNamed(running.Machine, started.Machine, started.StartedAt)
        && !HasNamed(started.Machine, running.Machine, started.StartedAt);

    public bool HasNamed(int machine, int reader, TimeSpan since) =>
        _answers.Exists(answer => answer.At >= since && answer.Reader == reader && answer.Machines.Contains(machine));

    private string[] LookUp(int machine)
    {
        var now = cluster.World.Time.Now;
        _history.Add(
            (now, [.. cluster.Instances.Where(static one => one.IsWanted || !one.Process.Ended.IsCompleted).Select(static one => one.Machine), .. Stuck]));
        var asOf = now - TimeSpan.FromSeconds(Lag(machine));
        _lastStates[machine] = _history.Find(entry => entry.Since >= asOf).Machines;
        var answer = Distort(machine, _lastStates[machine]);
        _answers.Add((now, machine, answer));
        return [.. answer.Select(listed => $"{cluster.World.Network.AddressOf(listed)}")];
    }

    private sealed class Provider(Func<string[]> lookUp) : ICompleteSeedProvider
    {
        public ValueTask<IReadOnlyList<string>> GetSeedsAsync(CancellationToken cancellationToken) => new(lookUp());
    }
}
