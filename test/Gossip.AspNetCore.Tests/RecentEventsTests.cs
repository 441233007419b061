using Microsoft.Extensions.Logging;
using Xunit;

namespace Gossip.AspNetCore.Tests;

public sealed class RecentEventsTests
{
    private static readonly ClusterView None = new();

    private readonly RecentEvents _events = new();

    [Theory]
    [InlineData(ClusterChangeKind.Added, null, MemberState.Alive, "joined")]
    [InlineData(ClusterChangeKind.StateChanged, MemberState.Joining, MemberState.Alive, "joined")]
    [InlineData(ClusterChangeKind.StateChanged, MemberState.Suspect, MemberState.Alive, "is alive again")]
    [InlineData(ClusterChangeKind.StateChanged, MemberState.Alive, MemberState.Suspect, "is suspected")]
    [InlineData(ClusterChangeKind.StateChanged, MemberState.Leaving, MemberState.Left, "left")]
    [InlineData(ClusterChangeKind.Restarted, MemberState.Dead, MemberState.Alive, "restarted")]
    [InlineData(ClusterChangeKind.Removed, MemberState.Dead, null, "was forgotten")]
    [InlineData(ClusterChangeKind.Updated, MemberState.Alive, MemberState.Alive, null)]
    public void Change_of_a_member_is_described(ClusterChangeKind kind, MemberState? before, MemberState? after, string? expected)
    {
        _events.OnMemberChanged(new(kind, before is null ? null : Member("a", before.Value), after is null ? null : Member("a", after.Value), None), None);

        Assert.Equal(expected, _events.Read(None).SingleOrDefault()?.Text);
    }

    [Fact]
    public void Oldest_events_give_way()
    {
        for (var number = 0; number <= RecentEvents.Capacity; number++)
        {
            _events.OnMemberChanged(new(ClusterChangeKind.Added, null, Member($"n{number}"), None), None);
        }

        Assert.Equal(
            Enumerable.Range(1, RecentEvents.Capacity).Reverse().Select(static number => $"n{number}"),
            _events.Read(None).Select(static item => item.Member));
    }

    [Fact]
    public void Repeated_warning_displaces_only_itself()
    {
        _events.OnWarned(new(LogLevel.Warning, 1, "rare", null));
        for (var number = 1; number <= 500; number++)
        {
            _events.OnWarned(new(LogLevel.Warning, 2, $"frequent {number}", null));
        }

        Assert.Equal(["frequent 500", "rare"], _events.Read(None).Select(static item => item.Text));
    }

    private static ClusterMember Member(string name, MemberState state = MemberState.Alive) => new(NodeId.Derive("test", name)) { Name = name, State = state };
}
