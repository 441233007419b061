namespace Gossip.World;

/// <summary>Users that raise one counter and take one lock. No acknowledged count may be lost or repeated, and the lock never has two holders.</summary>
internal sealed class StoreUsers(NodeWorld world, RegisterLedger registers)
{
    public const string Key = "counter";

    private readonly List<(NodeProcess Process, GossipLock Lock, RegisterRecord? History)> _holders = [];

    public async Task CountAsync(NodeProcess process)
    {
        var register = await FindRegisterAsync(process);
        var least = register?.Counter;
        var count = await process.Node.Store.IncrementAsync(Key);
        if (register is null || register != await FindRegisterAsync(process))
        {
            return; // it is not known which register has counted
        }

        if (count <= least || !register.Results.Add(count))
        {
            throw new ViolationException("writes-stay", $"{process} counts to {count}, although {register.Counter} was acknowledged, and a member had it");
        }

        if (count <= register.EarlierCounter)
        {
            world.Excuses.Add(ExplainLoss(register));
        }

        register.Counter = Math.Max(register.Counter, count);
    }

    public async Task LockAsync(NodeProcess process)
    {
        await using var held = await process.Node.Locks.TryAcquireAsync("job", TimeSpan.FromSeconds(5));
        if (held is null)
        {
            return;
        }

        var holder = (process, held, (await FindRegisterAsync(process))?.History);
        var rivals = _holders.FindAll(other => held.IsHeld && !other.Process.HasCrashed && other.Lock.IsHeld);
        if (rivals.Find(other => other.History == holder.History).Process is { } rival)
        {
            throw new ViolationException("one-holder", $"{process} and {rival} hold the lock");
        }

        if (rivals.Count > 0 && holder.History is not null)
        {
            world.Excuses.Add(Excuse.HolderInEachStore);
        }

        _holders.Add(holder);
        await process.PassAsync(world.Between(0.1, 2));
        _holders.Remove(holder);
    }

    private Excuse ExplainLoss(RegisterRecord register)
    {
        if (register.IsOfOperator)
        {
            return Excuse.RemedyLacksWrites;
        }

        if (register.HistoryId.Ordinal > 0)
        {
            return Excuse.SuccessorLacksWrites;
        }

        return world.Processes.Exists(static process => process.Disk is not null) ? Excuse.DisksAway : Excuse.MemoryLost;
    }

    private async Task<RegisterRecord?> FindRegisterAsync(NodeProcess process)
    {
        var status = await process.Node.GetCoordinationStatusAsync();
        registers.Observe();
        return status is { IsFounded: true } && !process.HasCrashed ? registers[status.Incarnation] : null;
    }
}
