namespace Gossip.World;

/// <summary>Causes faults, and remembers when, because some promises hold only in their absence.</summary>
internal sealed class Faults(NodeWorld world)
{
    private readonly List<Fault> _all = [];

    /// <summary>How many seconds each handler takes at present.</summary>
    public double HandlerTime { get; private set; }

    /// <summary>Counts the faults of some kinds that have been active since a time.</summary>
    public int CountSince(TimeSpan time, FaultKinds kinds) => _all.Count(fault => fault.End >= time && kinds.HasFlag(fault.Kind));

    public void Crash(NodeProcess process)
    {
        world.Note($"{process} crashes");
        world.Counts.Count(Happening.Crash);
        _all.Add(new Fault(FaultKinds.Crash, world.Time.Now));
        process.Crash();
    }

    public async Task PauseAsync(NodeProcess process, double seconds)
    {
        process.Time.Pause();
        await LastAsync(FaultKinds.Pause, $"{process} pauses", seconds);
        process.Time.Resume();
    }

    public async Task SlowHandlersAsync(double handlerTime, double seconds)
    {
        HandlerTime = handlerTime;
        await LastAsync(FaultKinds.SlowHandlers, $"handlers take {handlerTime:F1} s", seconds);
        HandlerTime = 0;
    }

    /// <summary>Drops the packets from some machines to others, without an error.</summary>
    public async Task CutAsync(int[] near, int[] far, double seconds, bool isOneWay = false)
    {
        List<(int From, int To)> links = [.. near.SelectMany(from => far.SelectMany(to => new[] { (from, to), (to, from) }.Take(isOneWay ? 1 : 2)))];
        links.ForEach(link => world.Network.Cut(link.From, link.To));
        world.Counts.Count(Happening.Partition);
        var kind = near.Length + far.Length == 2 ? FaultKinds.Link : FaultKinds.Partition;
        await LastAsync(kind, $"cut {string.Join(',', near)} {(isOneWay ? "->" : "<->")} {string.Join(',', far)}", seconds);
        links.ForEach(link => world.Network.Heal(link.From, link.To));
    }

    private Task LastAsync(FaultKinds kind, string text, double seconds)
    {
        world.Note($"{text} for {seconds:F1} s");
        _all.Add(new Fault(kind, world.Time.Now + TimeSpan.FromSeconds(seconds)));
        return world.PassAsync(seconds);
    }

    private sealed record Fault(FaultKinds Kind, TimeSpan End);
}

[Flags]
internal enum FaultKinds
{
    None = 0,
    Crash = 1,
    Pause = 2,
    Link = 4,
    Partition = 8,
    SlowHandlers = 16,

    /// <summary>The faults that keep running nodes from reaching each other.</summary>
    Separating = Pause | Link | Partition,
    All = Separating | Crash | SlowHandlers,
}
