using System.Reflection;
using Gossip;
using Gossip.Tests.Node;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

[Real]
public sealed class JoinQueueTests
{
    [Theory]
    [InlineData(false, SiloStatus.Joining, true, 0)]
    [InlineData(false, SiloStatus.Joining, false, 1)]
    [InlineData(true, SiloStatus.Joining, true, 2)]
    [InlineData(true, SiloStatus.Active, true, 1)]
    public async Task Joining_silo_takes_turns_only_beside_another_or_after_a_conflict(bool isOtherStarting, SiloStatus written, bool succeeds, int turns)
    {
        var token = TestContext.Current.CancellationToken;
        await using var cluster = new LocalCluster();
        var other = await cluster.AddAsync(options => options.Metadata[isOtherStarting ? IMessageHost.PausedKey : "other"] = "starting");
        var node = await cluster.JoinAsync(other, static options => options.Metadata[IMessageHost.PausedKey] = "starting");
        var view = await node.WaitForViewAsync(view => view.Find(other.Id)?.Metadata.Count > 0, token);
        var table = DispatchProxy.Create<ITableClient, TurnCounter>();
        var turn = new JoinQueue();

        await turn.TakeAsync(table, view, token);
        await turn.EndAsync(written, succeeds);
        await turn.TakeAsync(table, view, token);

        Assert.Equal(turns, ((TurnCounter)table).Count);
    }

    public class TurnCounter : DispatchProxy
    {
        public int Count { get; private set; }

        protected override object Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            Count++;
            return Task.FromResult<IAsyncDisposable>(Stream.Null);
        }
    }
}
