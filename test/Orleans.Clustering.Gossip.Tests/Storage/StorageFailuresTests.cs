using Gossip;
using Gossip.Tests.Messaging;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.EventSourcing;
using Orleans.Providers;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

[Real]
public sealed class StorageFailuresTests
{
    private const string Storage = "journals";

    [Fact]
    public async Task Journal_that_outgrows_a_value_is_logged_with_the_limit()
    {
        using var log = new Warnings();
        await using var cluster = await SiloCluster.StartAloneAsync(silo =>
            silo.AddGossipGrainStorage(Storage).AddLogStorageBasedLogConsistencyProviderAsDefault().Services.AddSingleton<ILoggerProvider>(log)
                .PostConfigure<GossipClusteringOptions>(static options => options.Table!.AcceptLoss = true));
        var grain = cluster.Client.GetGrain<IDiaryGrain>("of-ada");

        await grain.RaiseAsync(1024 * 1024);

        string? line = null;
        await Awaiting.UntilAsync(
            () => (line = log.Lines.FirstOrDefault(text => text.Contains($"' of grain {grain.GetGrainId()}.", StringComparison.Ordinal))) is not null);
        Assert.Contains($"the limit is {GossipStore.MaxValueSize}", line, StringComparison.Ordinal);
        Assert.EndsWith("A JournaledGrain waits until this call succeeds.", line, StringComparison.Ordinal);
        await grain.ShrinkAsync(); // or the silo's stop would wait for the journal
    }

    [Fact]
    public void Grain_is_named_once_in_a_period_and_only_so_many_are()
    {
        using var log = new Warnings();
        var clock = new TestClock();
        var failures = new StorageFailures(Storage, clock, log);
        void Fail(int grain) => failures.Report("write", "state", GrainId.Create("diary", $"{grain}"), new IOException("Full."));

        Fail(0);
        Fail(0);
        Assert.Single(log.Lines);

        Enumerable.Range(0, 2 * StorageFailures.MaxGrains).ToList().ForEach(Fail);
        Assert.Equal(StorageFailures.MaxGrains, log.Lines.Count);
        Assert.DoesNotContain("JournaledGrain", log.Lines.First(), StringComparison.Ordinal);

        clock.Advance(StorageFailures.Period);
        Fail(0);
        Assert.Equal(StorageFailures.MaxGrains + 1, log.Lines.Count);
    }

    public interface IDiaryGrain : IGrainWithStringKey
    {
        Task RaiseAsync(int length);

        Task ShrinkAsync();
    }

    [GenerateSerializer]
    public sealed class Page
    {
        [Id(0)]
        public string Text { get; set; } = "";
    }

    [StorageProvider(ProviderName = Storage)]
    public sealed class DiaryGrain : JournaledGrain<Page, Page>, IDiaryGrain
    {
        public Task RaiseAsync(int length)
        {
            RaiseEvent(new Page { Text = new string('x', length) });
            return Task.CompletedTask;
        }

        public Task ShrinkAsync()
        {
            UnconfirmedEvents.Single().Text = "";
            return ConfirmEvents();
        }

        protected override void TransitionState(Page state, Page @event) => state.Text = @event.Text;
    }
}
