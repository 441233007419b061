using static Gossip.World.OverloadScene;
using static Gossip.World.OverloadUsers;

namespace Gossip.World;

/// <summary>Calls at a fixed rate, to a handler whose capacity is known.</summary>
internal sealed class SteadyLoads
{
    private const double Timeout = OverloadScene.Timeout;

    /// <summary>Calls begin in small groups, as behind a web server.</summary>
    private const double Step = 0.1;

    /// <summary>The share of the mean by which a call's time can differ from it.</summary>
    private const double Spread = 0.5;

    private readonly NodeWorld _world;
    private readonly OverloadUsers _users;
    private readonly Call _pattern;
    private readonly List<PlayedSilo> _senders;

    public SteadyLoads(OverloadScene scene)
    {
        _world = scene.World;
        _users = scene.Users;
        var way = _world.Pick(Enum.GetValues<Way>());
        var work = _world.Pick(Work.Plain, Work.Ordered, Work.Limited);

        // Slow handlers keep the number of calls small.
        var runs = work switch
        {
            Work.Plain => _world.Between(4, 6),
            Work.Limited => _world.Between(0.5, 2),
            _ => _world.Between(0.1, 0.5),
        };
        _pattern = new Call(_world.Pick(scene.All), scene.PickTarget(way), way, work) { Runs = runs };
        _senders = work == Work.Ordered || _world.Pick(true, false) ? [_pattern.From] : scene.All;
        _world.Note($"{_pattern} from {_senders.Count} senders");
    }

    public SteadyLoads(OverloadScene scene, Call pattern)
    {
        _world = scene.World;
        _users = scene.Users;
        _pattern = pattern;
        _senders = [pattern.From];
    }

    /// <summary>In calls a second.</summary>
    private double Capacity => ConcurrencyOf(_pattern.Work) / _pattern.Runs;

    private double LongestRun => _pattern.Runs * (1 + Spread);

    /// <summary>The handler falls behind for most of a timeout, but the last call can still end in time.</summary>
    public async Task PlayLongBurstAsync()
    {
        const double Factor = 1.5;
        var lastWait = 0.8 * (Timeout - LongestRun);
        Demand("waits", await CallAsync(Factor, seconds: lastWait / (Factor - 1)), static call => call.IsHandled);
    }

    /// <summary>The handler is a little behind when it hangs for a while.</summary>
    public async Task PlayHiccupAsync()
    {
        var first = CallAsync(factor: 2, seconds: 4);
        await _world.PassAsync(4);
        _users.Database = _world.PassAsync(_world.Between(1, 10));
        var later = await CallAsync(factor: 0.5, seconds: Timeout);
        Demand("waits", [.. await first, .. later], static call => call.IsHandled);
    }

    /// <summary>
    /// A fixed number of workers keep the handler behind, through a stall and beside a call with a short timeout. A refused worker would run through all its
    /// jobs at once.
    /// </summary>
    public async Task PlayBatchAsync()
    {
        var spare = 0.8 * (Timeout - (2 * LongestRun));
        var wait = _world.Between(0.1, 0.9) * spare;
        var workers = ConcurrencyOf(_pattern.Work) + (int)(wait * Capacity);
        var end = _world.Time.Now + TimeSpan.FromSeconds(3 * Timeout);
        List<Call> calls = [];
        var working = Task.WhenAll(Enumerable.Range(0, workers).Select(async _ =>
        {
            while (_world.Time.Now < end && calls is not [.., { IsHandled: false }])
            {
                calls.Add(await _users.CallAsync(Vary(_pattern)));
            }
        }));

        await _world.PassAsync(_world.Pick(LongestRun, _world.Between(0, Timeout)));
        await (_users.Database = _world.PassAsync(spare - wait));
        await _users.CallAsync(_pattern with { Timeout = 1 });
        await working;

        Demand("waits", calls, static call => call.IsHandled);
    }

    /// <summary>For over a timeout, the handler is too slow. At that pace the last calls would end too late, but it speeds up in time.</summary>
    public async Task PlaySlowPhaseAsync()
    {
        const double Factor = 2;
        var seconds = _world.Between(1, 1.15) * Timeout;
        var calling = CallAsync(Factor, seconds);
        await _world.PassAsync(seconds);
        _users.IsQuick = true;
        var calls = await calling;
        _users.IsQuick = false;

        Demand("waits", calls, static call => call.IsHandled);
    }

    /// <summary>The handler is far too slow for more than a timeout, and speeds up just before a call would end too late.</summary>
    public async Task PlayLongSlowPhaseAsync()
    {
        const double Factor = 3;
        var lastWait = 0.85 * (Timeout - LongestRun);
        var seconds = lastWait / (1 - (1 / Factor));
        var calling = CallAsync(Factor, seconds);
        await _world.PassAsync(seconds);
        _users.IsQuick = true;
        var calls = await calling;
        _users.IsQuick = false;

        Demand("waits", calls, static call => call.IsHandled);
    }

    /// <summary>Slow calls have kept the handler a little behind for a long time, when many quick ones arrive.</summary>
    public async Task PlayMixedAsync()
    {
        var workers = ConcurrencyOf(_pattern.Work) + (int)(0.2 * Timeout * Capacity);
        var end = _world.Time.Now + TimeSpan.FromSeconds(2 * Timeout);
        List<Call> calls = [];
        var working = Task.WhenAll(Enumerable.Range(0, workers).Select(async _ =>
        {
            while (_world.Time.Now < end && calls is not [.., { IsHandled: false }])
            {
                calls.Add(await _users.CallAsync(Vary(_pattern)));
            }
        }));

        await _world.PassAsync(1.3 * Timeout);
        var quick = await Task.WhenAll(Enumerable.Range(0, (int)(2 * Timeout * Capacity)).Select(_ => _users.CallAsync(_pattern with { Runs = 0 })));
        await working;

        Demand("waits", [.. quick, .. calls], static call => call.IsHandled);
    }

    /// <summary>
    /// Workers wait for most of their timeout, and a burst adds a little too much. That may cost some calls, but no worker may run through its jobs.
    /// </summary>
    /// <remarks>
    /// A handler refuses nothing until a call has timed out. The calls that it has begun by then are beyond its help, so they do not count against the burst.
    /// </remarks>
    public async Task PlayCrowdedBatchAsync()
    {
        var workers = ConcurrencyOf(_pattern.Work) + (int)(0.8 * (Timeout - (2 * LongestRun)) * Capacity);
        var burst = (int)(0.4 * Timeout * Capacity);
        var end = _world.Time.Now + TimeSpan.FromSeconds(3 * Timeout);
        HashSet<Call>? runningAtFirstFailure = null;
        var working = Task.WhenAll(Enumerable.Range(0, workers).Select(_ => WorkAsync()));

        await _world.PassAsync(1.2 * Timeout);
        await Task.WhenAll(Enumerable.Range(0, burst).Select(_ => CallOnceAsync()));
        var failuresByWorker = await working;

        var failed = failuresByWorker.SelectMany(static calls => calls).Count(call => !runningAtFirstFailure!.Contains(call));
        Demand("waits", Array.TrueForAll(failuresByWorker, static calls => calls.Count <= 1), $"one burst has cost a worker two calls: {_pattern}");
        Demand("waits", failed <= burst, $"a burst of {burst} calls has cost {workers} workers {failed} calls: {_pattern}");

        async Task<List<Call>> WorkAsync()
        {
            List<Call> failures = [];
            while (_world.Time.Now < end && failures.Count <= 1)
            {
                if (await CallOnceAsync() is { IsHandled: false } call)
                {
                    failures.Add(call);
                }
            }

            return failures;
        }

        async Task<Call> CallOnceAsync()
        {
            var call = await _users.CallAsync(Vary(_pattern));
            if (!call.IsHandled)
            {
                runningAtFirstFailure ??= new(_users.Running, ReferenceEqualityComparer.Instance);
            }

            return call;
        }
    }

    /// <summary>The load is only a little too much, but it lasts. The handler must not spend its time on calls that end too late.</summary>
    public async Task PlayMildAsync()
    {
        const double Factor = 1.3;
        const double Seconds = 9 * Timeout;
        var end = _world.Time.Now.TotalSeconds + Seconds;
        var calls = await CallAsync(Factor, Seconds);

        var share = calls.Count(call => call.IsHandled && call.Ended >= end - (2 * Timeout) && call.Ended < end) / (Capacity * 2 * Timeout);
        _world.Result += $"{share:P0} at {Factor} times, ";
        Demand("keeps serving", share >= 0.9, $"{share:P0} of the capacity end in success: {_pattern}");
    }

    public async Task PlayLastingAsync()
    {
        const double Seconds = 6 * Timeout;
        const double SecondsToFindMargin = 4 * Timeout;
        var factor = _world.Pick(2, 10);
        var start = _world.Time.Now.TotalSeconds;
        var calling = CallAsync(factor, Seconds);
        await _world.PassAsync(Seconds + Timeout);
        var afterwards = await _users.CallAsync(_pattern with { });
        var calls = await calling;

        var steadyFrom = start + SecondsToFindMargin;
        var successes = calls.Count(call => call.IsHandled && call.Ended >= steadyFrom && call.Ended < start + Seconds);
        var share = successes / (Capacity * (Seconds - SecondsToFindMargin));
        _world.Result += $"{share:P0} at {factor} times, ";
        Demand("keeps serving", share >= 0.9, $"at {factor} times its capacity, {share:P0} of it end in success: {_pattern}");

        // A refusal tells the sender that it may try elsewhere. A timeout does not.
        var excess = Array.FindAll(calls, call => !call.IsHandled && call.Began >= steadyFrom && call.Ended < start + Seconds);
        var refused = excess.Count(static call => call.IsRefusedForRoom);
        var other = Array.Find(excess, static call => !call.IsRefusedForRoom);
        Demand("refused in time", refused >= 0.95 * excess.Length, $"{refused} of {excess.Length} failed calls were refused, but not {other}");
        Demand(
            "names the silo",
            calls.Where(static call => call.IsRefusedForRoom),
            static call => call.To.IsClient || call.Error!.Contains($"silo {call.To} ", StringComparison.Ordinal));
        Demand("recovers", [afterwards], static call => call.IsHandled && call.Seconds < call.Runs + AtOnce);
    }

    private Call Vary(Call pattern) => pattern with { From = _world.Pick(_senders), Runs = pattern.Runs * _world.Between(1 - Spread, 1 + Spread) };

    private async Task<Call[]> CallAsync(double factor, double seconds)
    {
        List<Task<Call>> calls = [];
        for (var passed = Step; passed <= seconds; passed += Step)
        {
            while (calls.Count < passed * factor * Capacity)
            {
                calls.Add(_users.CallAsync(Vary(_pattern)));
            }

            await _world.PassAsync(Step);
        }

        return await Task.WhenAll(calls);
    }
}
