using Gossip.Coordination;
using Gossip.Primitives;

namespace Gossip.Simulation.Coordination;

/// <summary>A user of locks. It repeatedly acquires a lock, works, writes on the condition that it holds the lock, and releases it.</summary>
internal sealed class LockUser(CoordinationWorld world, CoordinationNode node)
{
    private const double LongestWork = 4;
    private const double VeryLongWork = 30;
    private const double LongestPatience = 20;

    private static readonly (string Name, LockSharing Terms)[] Locks =
    [
        ("a", LockSharing.Exclusive),
        ("b", LockSharing.Exclusive),
        ("pool", new LockSharing(Permits: 2)),
        ("data", new LockSharing(IsShared: true)),
        ("data", LockSharing.Exclusive),
    ];

    private string _name = "";
    private LockSharing _terms = LockSharing.Exclusive;
    private long _token;

    /// <summary>The number of the current request; 0 for none.</summary>
    public long Request { get; private set; }

    public int Granted { get; private set; }

    public void Think() => node.Timers.After(world.Between(0, 1), Ask);

    public void On(LockUpdate news)
    {
        switch (news.Kind)
        {
            case LockUpdateKind.Granted:
                Granted++;
                _token = news.Token;
                world.Locks.Begin(node, _name, _terms, _token);
                Work(world.Between(0, !world.IsCalm && world.Chance(0.2) ? VeryLongWork : LongestWork));
                break;
            case LockUpdateKind.Lost:
                world.Locks.Losses++;
                world.Locks.End(_token);
                Rest();
                break;
            default:
                Rest();
                break;
        }
    }

    private void Ask()
    {
        (_name, _terms) = Locks[world.Random.Next(Locks.Length)];
        var deadline = world.IsCalm || world.Chance(0.5) ? Instant.Never : node.Clock.Now.Time + world.Between(0, LongestPatience);
        node.Use((agent, now) => Request = agent.Request(now, _name, _terms, waits: world.IsCalm || world.Chance(0.8), deadline));
    }

    private void Work(TimeSpan time)
    {
        var (request, name, token) = (Request, _name, _token);
        if (_terms == LockSharing.Exclusive)
        {
            node.Timers.After(time * world.Random.NextDouble(), () => node.Write(
                new WriteStore(
                    [new StoreCondition(StoreConditionKind.Held, name, token)],
                    [new SetEntry($"last/{name}", PayloadKind.Bytes, BitConverter.GetBytes(token))]),
                TimeSpan.FromSeconds(5),
                result =>
                {
                    if (result?.Outcome == CoordinationOutcome.Done)
                    {
                        world.Locks.Write(name, token, result.Version);
                    }
                }));
        }

        node.Timers.After(time, () =>
        {
            if (Request == request)
            {
                world.Locks.End(token);
                node.Use((agent, now) => agent.Release(now, request));
                Rest();
            }
        });
    }

    private void Rest()
    {
        Request = 0;
        Think();
    }
}
