using Gossip.Primitives;
using Gossip.Swim;
using Xunit;

namespace Gossip.Tests.Swim.Membership;

/// <summary>
/// All nodes converge on the highest statement about a member, in whatever order the statements arrive. They are drawn from
/// small ranges, so that equal and adjacent ones occur. A failure names its seed.
/// </summary>
/// <remarks>
/// One exception is deliberate: an old death only causes a suspicion where the member is present. Nodes that receive it in
/// a different order agree once their suspicions have expired. A leaving member is not suspected.
/// </remarks>
public class MembershipConvergenceTests
{
    private const char Subject = 'm';
    private const char Speaker = 's';
    private const int Rounds = 4000;
    private const int MaxStatements = 7;
    private const int Permutations = 4;
    private const int MaxGeneration = 2;
    private const int MaxIncarnation = 3;

    public static TheoryData<int> Seeds => [1, 2, 3];

    [Theory]
    [MemberData(nameof(Seeds))]
    [Slow]
    public void Statements_in_any_order_converge_on_the_highest(int seed)
    {
        var random = new Random(seed);
        for (var round = 0; round < Rounds; round++)
        {
            var statements = Draw(random, static random => (MemberState)random.Next((int)MemberState.Alive, (int)MemberState.Left + 1), history: false);
            var expected = statements.Max(Rank);
            for (var i = 0; i < Permutations; i++)
            {
                random.Shuffle(statements);
                Assert.True(expected == Outcome(statements, afterSuspicions: false), $"Seed {seed}, round {round}: {Text(statements)}");
            }
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    [Slow]
    public void Statements_with_old_deaths_converge_when_suspicions_expire(int seed)
    {
        var random = new Random(seed);
        for (var round = 0; round < Rounds; round++)
        {
            MemberState[] states = [MemberState.Alive, MemberState.Suspect, MemberState.Dead];
            var statements = Draw(random, random => states[random.Next(states.Length)], history: true);
            for (var i = 0; i < Permutations; i++)
            {
                random.Shuffle(statements);

                // No member refutes here, so every suspicion ends in a death.
                var expected =
                    statements.Select(statement => statement.State == MemberState.Suspect ? statement with { State = MemberState.Dead } : statement).Max(Rank);
                Assert.True(expected == Outcome(statements, afterSuspicions: true), $"Seed {seed}, round {round}: {Text(statements)}");
            }
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    [Slow]
    public void Forgotten_member_returns_only_with_a_higher_statement(int seed)
    {
        var random = new Random(seed);
        for (var round = 0; round < Rounds; round++)
        {
            var statements = Draw(random, static _ => MemberState.Alive, history: false);
            var forgotten = statements[random.Next(statements.Length)] with { State = MemberState.Left, Traits = MemberTraits.Forgotten };
            statements = [.. statements, forgotten];
            var expected = statements.Max(Rank);
            for (var i = 0; i < Permutations; i++)
            {
                random.Shuffle(statements);
                Assert.True(expected == Outcome(statements, afterSuspicions: false), $"Seed {seed}, round {round}: {Text(statements)}");
            }
        }
    }

    private static MemberStatement[] Draw(Random random, Func<Random, MemberState> state, bool history) =>
    [
        .. Enumerable.Range(0, random.Next(1, MaxStatements)).Select(_ => TestNodes.Says(
            Subject,
            state(random),
            (ulong)random.Next(MaxIncarnation),
            (ulong)random.Next(1, MaxGeneration + 1),
            accuser: (char)random.Next('a', 'd'),
            history: history && random.Next(2) == 0)),
    ];

    private static (ulong Generation, ulong Incarnation, int Rank) Rank(MemberStatement statement) =>
        (statement.Subject.Generation, statement.Incarnation, ViewDigest.Rank(statement.State));

    private static (ulong Generation, ulong Incarnation, int Rank) Outcome(MemberStatement[] statements, bool afterSuspicions)
    {
        var context = TestNodes.Context(TestNodes.Options('!'));
        var rules = new MembershipRules(context, new ProbeSchedule(context));
        foreach (var statement in statements)
        {
            rules.Apply(statement, TestNodes.Id(Speaker));
        }

        if (afterSuspicions)
        {
            context.Now = new Moment(Instant.Zero + context.Timing.SuspicionMax(context.Table.Count), 0);
            rules.OnTick();
        }

        Assert.True(context.Table.TryFind(TestNodes.Id(Subject), out var member));
        Assert.Equal(member.State == MemberState.Suspect, member.Suspicion is not null);
        Assert.Equal(context.Table.All.Count(other => other.IsPresent), context.Table.PresentCount);
        return (member.Instance.Generation, member.Incarnation, ViewDigest.Rank(member.State));
    }

    private static string Text(MemberStatement[] statements) => string.Join(
        ", ",
        statements.Select(statement =>
            $"{statement.Subject.Generation}/{statement.Incarnation} {statement.State}{(statement.History ? " (history)" : "")} {statement.Traits}"));
}
