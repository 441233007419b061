using Gossip.Coordination;
using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Tests.Hostile;
using Gossip.Tests.Paxos;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>The answers that a voter sends, and what it keeps for them.</summary>
public sealed class StoreQueryTests
{
    private static readonly byte[] Large = new byte[CoordinationLimits.SmallValueBytes];

    private readonly ReadHandler _answerer = new();
    private CoordinationState _state = CoordinationState.Empty;

    public StoreQueryTests() => Set("first");

    [Fact]
    public void Holders_come_in_pages_that_may_split_a_lock()
    {
        var lease = Apply(new OpenLease(PaxosCluster.Life(1), CoordinationLimits.DefaultLeaseTime, "here")).Number;
        string[] names = ["a", new('l', CoordinationLimits.MaxNameBytes), "l~", "z"];
        var tokens = Enumerable.Range(0, 600)
            .Select(i => Apply(new RequestLock(lease, i + 1, names[i < 4 ? i : 1], new LockSharing(1, true), Waits: false)).Number)
            .ToList();

        var pages = Pages(new StoreQuery(ReadKind.Holders, "l"));

        Assert.Equal(2, pages.Count);
        Assert.Equal([tokens[1], .. tokens[4..], tokens[2]], StoreQueryResult.Join(pages).Holders.Select(static holder => holder.Token));
        Assert.Equal(
            new LockHolder("z", PaxosCluster.Life(1), "here", tokens[3], true),
            Assert.Single(Ask(new StoreQuery(ReadKind.Holder, "z")).Holders));
    }

    [Fact]
    public void Changes_come_in_pages_of_whole_transactions_and_are_followed_by_the_keys()
    {
        Set("p/old", Large);
        var start = _state.Version;
        for (var i = 0; i < 3; i++)
        {
            Apply(new WriteStore([], [.. Enumerable.Range(0, 3).Select(key => new SetEntry($"p/{key}", PayloadKind.Bytes, Large))]));
        }

        var pages = Pages(new StoreQuery(ReadKind.Changes, "p/") { Number = start, WantsKeys = true });

        Assert.Equal([(6, 0), (3, 0), (0, 4)], pages.Select(static page => (page.Changes.Length, page.Entries.Length)));
        Assert.All(pages[2].Entries, entry => Assert.Equal((0, _state.Find(entry.Key)!.Version), (entry.Value.Length, entry.Version)));
    }

    [Fact]
    public void Text_that_cannot_be_a_key_matches_nothing()
    {
        Set(new string('?', CoordinationLimits.MaxNameBytes));
        Set("\uFFFD");

        Assert.Empty(Ask(new StoreQuery(ReadKind.Entries, new string('?', 100_000))).Entries);
        Assert.Empty(Ask(new StoreQuery(ReadKind.Entry, "\uD800")).Entries);
    }

    [Fact]
    public void Snapshots_are_bounded_in_number_time_and_replaced_bytes()
    {
        var oldest = Pin();
        for (var i = 0; i < ReadHandler.MaxSnapshots; i++)
        {
            Set("other");
            Ask(new StoreQuery(ReadKind.Entries), now: new Instant(1));
        }

        Assert.Equal(ReadHandler.MaxSnapshots, _answerer.SnapshotCount);
        Assert.Empty(_answerer.AnswerPage(new Instant(1), oldest));
        _answerer.Expire(Instant.Zero + ReadHandler.Retention, _state);
        Assert.Equal(ReadHandler.MaxSnapshots, _answerer.SnapshotCount);
        _answerer.Expire(Instant.Zero + (ReadHandler.Retention + TimeSpan.FromTicks(1)), _state);
        Assert.Equal(0, _answerer.SnapshotCount);

        var overtaken = Pin();
        for (var i = 0; i < ReadHandler.MaxTurnover / Large.Length; i++)
        {
            Set("0", Large);
        }

        Assert.NotEmpty(_answerer.AnswerPage(Instant.Zero, overtaken));
        _answerer.Expire(Instant.Zero, _state);
        Assert.Empty(_answerer.AnswerPage(Instant.Zero, overtaken));
    }

    [Fact]
    public void Many_questions_get_a_bounded_answer()
    {
        Pin();
        var questions = new ReadQueries([.. Enumerable.Repeat(new EncodedItem(new StoreQuery(ReadKind.Entry, "0").Encode()), ReadQueries.MaxCount)]);

        Assert.Equal(4, questions.Answer(Instant.Zero, _answerer, Value()).Answers.Length);
    }

    [Fact]
    public void Filter_selects_the_nodes_that_a_change_concerns_and_those_that_it_does_not_know()
    {
        var filter = new WatchFilter();
        var nodes = Enumerable.Range(1, 4).Select(static node => PaxosCluster.Life(node)).ToList();
        var lease = Apply(new OpenLease(nodes[0], CoordinationLimits.DefaultLeaseTime, "")).Number;
        Assert.False(filter.Set(Instant.Zero, nodes[0], [new("b/", IsLock: false)]));
        Assert.True(filter.Set(Instant.Zero, nodes[0], [new("b/", IsLock: false), new("c", IsLock: false)]));
        filter.Set(Instant.Zero, nodes[1], [new("b/", IsLock: true)]);
        filter.Set(Instant.Zero, nodes[2], [new("", IsLock: false)]);

        Assert.Equal([0, 2, 3], Concerned(() => Set("b/1")));
        Assert.Equal([0, 2, 3], Concerned(() => Set("c")));
        Assert.Equal([2, 3], Concerned(() => Set("b")));
        Assert.Equal([2, 3], Concerned(() => Enumerable.Range(0, 2 * ChangeLog.MaxCount).ToList().ForEach(_ => Set("a"))));
        Assert.Equal([1, 3], Concerned(() => Apply(new RequestLock(lease, 1, "b/", LockSharing.Exclusive, Waits: true))));
        Assert.Equal([3], Concerned(() => Apply(new RequestLock(lease, 2, "b/", LockSharing.Exclusive, Waits: true))));
        Assert.Equal(nodes, filter.Select(Instant.Zero + TimeSpan.FromMinutes(1), nodes, _state, _state));
        for (var i = 0; i <= WatchFilter.MaxNodes; i++)
        {
            filter.Set(Instant.Zero, PaxosCluster.Life(9, (ulong)i), [new("", IsLock: false)]);
        }

        Assert.Equal(WatchFilter.MaxNodes, filter.Count);

        List<int> Concerned(Action change)
        {
            var before = _state;
            change();
            return [.. filter.Select(Instant.Zero, nodes, before, _state).Select(node => nodes.IndexOf(node))];
        }
    }

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    public void Parsers_read_or_refuse_any_bytes()
    {
        var lease = Apply(new OpenLease(PaxosCluster.Life(1), CoordinationLimits.DefaultLeaseTime, "here")).Number;
        Apply(new RequestLock(lease, 1, "first", LockSharing.Exclusive, Waits: false));
        Set("first");
        var (value, format) = (Value(), new PaxosFormat(new ValueFormat(new CoordinationFormat(CoordinationLimits.DefaultLeaseTime))));
        var questions = Enum.GetValues<ReadKind>()
            .Select(static kind => new StoreQuery(kind, "first") { From = "f", Number = 1, WantsKeys = true, Snapshot = 7 })
            .ToList();
        var asked = new ReadQueries([.. questions.Select(static question => new EncodedItem(question.Encode()))]);
        var findings = asked.Answer(Instant.Zero, _answerer, value);
        const int Bound = 32 * 1024, Factor = 256;

        Fuzz.Run("question", [.. asked.Items.Select(static item => item.Body.ToArray())], Bound, Factor, input => _answerer.Answer(Instant.Zero, value, input));
        Fuzz.Run("answer", [.. findings.Answers.Select(static item => item.Body.ToArray())], Bound, Factor, static input =>
            _ = StoreQueryResult.TryRead(input, out var answer) ? new WatchCursor("", position: 1).Read(answer).Count() : 0);
        Fuzz.Run("inquiry", [new CoordinationInquiry(questions[2], [new("a", true), new("b", false)]).Encode()], Bound, Factor, input =>
            _ = CoordinationInquiry.TryRead(input, out var inquiry) && inquiry.Page is { } page ? _answerer.AnswerPage(Instant.Zero, page) : null);
        Fuzz.Run("query", [PaxosFormat.Encode(new Query(default, true, asked)), PaxosFormat.Encode(new Inquiry(new byte[9]))], Bound, Factor, input =>
            format.TryRead(input, out AcceptorRequest _));
        Fuzz.Run("findings", [PaxosFormat.Encode(new QueryReply(default, default, null) { QueryResults = findings })], Bound, Factor, input =>
            format.TryRead(input, out AcceptorReply _));
    }

    [Fact]
    public void Watch_resumes_1024_changes_back_with_entries_of_4048_bytes()
    {
        var start = _state.Version;
        for (var i = 0; i < ChangeLog.MaxCount; i++)
        {
            Set("k", new byte[4047]);
        }

        Assert.Equal(ChangeLog.MaxCount, StoreQueryResult.Join(Pages(new StoreQuery(ReadKind.Changes) { Number = start })).Changes.Length);
        Assert.True(CoordinationFormat.TryReadState(_state.Save().Span, out var saved));
        Assert.InRange(saved!.Store.Log.Bytes, ChangeLog.MaxEncodedBytes - 4100, ChangeLog.MaxEncodedBytes);
        Set("k");
        Assert.True(Ask(new StoreQuery(ReadKind.Changes) { Number = start }).ReplacesChanges);
        Enumerable.Range(0, 100).ToList().ForEach(_ => Set("k", Large));
        Assert.InRange(_state.Store.Log.Bytes, ChangeLog.MaxBytes - (2 * Large.Length), ChangeLog.MaxBytes);
    }

    [Fact]
    public void Quiet_prefix_has_no_gap_however_busy_other_keys_are()
    {
        var random = new SeededRandom(1);
        Set("app/config/a");
        var question = new StoreQuery(ReadKind.Changes, "app/config/") { Number = _state.Version };
        Set("app/config/b");
        for (var i = 0; i < 5 * ChangeLog.MaxCount; i++)
        {
            Set(i % 2 == 0 ? $"app/cache/{random.NextGuid()}" : $"app/counter/{i}");
        }

        Set("app/config/a");

        Assert.Null(_state.ChangesSince(question.Number));
        Assert.Equal(["app/config/b", "app/config/a"], Ask(question).Changes.Select(static change => change.Key));
        Apply(new WriteStore([], [new DeleteEntry("app/config/b")]));
        Assert.True(Ask(question).ReplacesChanges); // the value of its first change is gone
    }

    [Fact]
    public void Changes_of_a_prefix_are_complete_or_reported_as_a_gap()
    {
        var (random, replayed) = (new SeededRandom(2), 0);
        List<StoredChange> all = [.. _state.Store.Log.All];
        for (var i = 0; i < 6000; i++)
        {
            var (before, key) = (_state, $"{random.Next(1 + random.Next(3000)):D4}");
            Set($"{random.Next(3000):D4}"); // a value that is never chosen
            _state = before;
            Apply(new WriteStore([], [random.Next(4) == 0 ? new DeleteEntry(key) : new SetEntry(key, PayloadKind.Text, default)]));
            all.AddRange(_state.ChangesSince(before.Version)!);
            var (since, prefix) = (1 + random.Next((int)_state.Version), $"{random.Next(3000):D4}"[..(3 + random.Next(2))]);
            if (i % 5 == 0 && _state.Store.Log.Since(since, prefix, _state.Store) is { } changes)
            {
                Assert.Equal(all.Where(change => change.Version > since && change.Key.StartsWith(prefix, StringComparison.Ordinal)), changes);
                replayed += since < _state.Store.Log.StartVersion ? 1 : 0;
            }
        }

        Assert.True(replayed > 20, $"only {replayed} answers reached behind the log");
    }

    private CoordinationResult Apply(CoordinationChange change)
    {
        _state = _state.Apply(change, out var result);
        return result;
    }

    private void Set(string key, byte[]? value = null) => Apply(new WriteStore([], [new SetEntry(key, PayloadKind.Bytes, value)]));

    /// <summary>Writes more than a page, and returns the question for the second one.</summary>
    private StoreQuery Pin()
    {
        Enumerable.Range(0, 5).ToList().ForEach(key => Set($"{key}", Large));
        return Ask(new StoreQuery(ReadKind.Entries)).Next!;
    }

    private RegisterValue Value() => new()
    {
        HistoryId = new HistoryId(PaxosCluster.Incarnation, Guid.Empty, 0),
        Configuration = Configuration.Of(1, [PaxosCluster.Id(1)]),
        Position = new Position(_state.Version, (ulong)_state.Version),
        Sessions = Sessions.None,
        State = _state,
    };

    private StoreQueryResult Ask(StoreQuery question, Instant now = default) => Decode(_answerer.Answer(now, Value(), question.Encode()));

    private List<StoreQueryResult> Pages(StoreQuery question)
    {
        List<StoreQueryResult> pages = [Ask(question)];
        while (pages[^1].Next is { } next)
        {
            pages.Add(Decode(_answerer.AnswerPage(Instant.Zero, next)));
        }

        return pages;
    }

    private static StoreQueryResult Decode(byte[] bytes) =>
        bytes.Length > 0 && StoreQueryResult.TryRead(bytes, out var answer) ? answer : throw new InvalidDataException();
}
