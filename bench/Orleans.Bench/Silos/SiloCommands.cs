using System.Globalization;
using System.Text.Json;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Bench.Calls;
using Orleans.Bench.Features;
using Orleans.Bench.Messages;
using Orleans.Bench.Networks;
using Orleans.Bench.Placement;
using Orleans.Clustering.Gossip;
using Orleans.Placement;

namespace Orleans.Bench.Silos;

/// <summary>Runs the commands of a silo.</summary>
internal sealed class SiloCommands(IServiceProvider services, ILocalSiloDetails silo, IClusterMembershipService membership, IGrainFactory grains, DeathWatch deaths)
{
    private static readonly TimeSpan CallAgain = TimeSpan.FromMilliseconds(250);

    public async Task<Answer> AnswerAsync(Command command)
    {
        try
        {
            return new Answer(command.Number, JsonSerializer.SerializeToElement(await DoAsync(command)), null);
        }
        catch (Exception e)
        {
            return new Answer(command.Number, null, e.Message);
        }
    }

    private async Task<object?> DoAsync(Command command) => command.Verb switch
    {
        Verb.Report => await ReportAsync(),
        Verb.Death => deaths.Find(command.Word),
        Verb.Count => membership.CurrentSnapshot.Members.Values.Count(static member => member.Status == SiloStatus.Active),
        Verb.CallAll => (await Task.WhenAll(Enumerable.Range(0, NumberOf(command)).Select(CallUntilAnsweredAsync))).Distinct(StringComparer.Ordinal).Count(),
        Verb.Address => silo.SiloAddress.ToParsableString(),
        Verb.PrepareBystanders => await services.GetRequiredService<Comparison.Bystanders>().PrepareAsync(command.Word),
        Verb.CallBystanders => await services.GetRequiredService<Comparison.Bystanders>().CallAsync(),
        Verb.CallNew => await FirstCalls.CallAsync(grains, command.Word),
        Verb.DeactivateNew => await FirstCalls.DeactivateAsync(),
        Verb.Cordon => await SetCordonAsync(isCordoned: true),
        Verb.Drain => (await services.GetRequiredService<GossipSilos>().DrainAsync(silo.SiloAddress)).ToString(),
        Verb.Uncordon => await SetCordonAsync(isCordoned: false),
        Verb.Send => await PriceSender.PlayAsync(grains, silo.Name, JsonSerializer.Deserialize<Round>(command.Word)!),
        Verb.SendAroundBlock => await grains.GetGrain<IPriceSender>(0, silo.Name, grainClassNamePrefix: null).SendAroundBlockAsync(Enum.Parse<Side>(command.Word)),
        Verb.ProcessorTime => Environment.CpuUsage.TotalTime.TotalMicroseconds,
        Verb.PileUpMessages => await WaitingCalls.PileUpMessagesAsync(services, NumberOf(command)),
        Verb.PileUpCalls => await WaitingCalls.PileUpCallsAsync(services, NumberOf(command)),
        Verb.SendSteadily => await JsonSerializer.Deserialize<SteadyLoad>(command.Word)!.SendAsync(services),
        Verb.Write => await JsonSerializer.Deserialize<WriteLoad>(command.Word)!.RunAsync(services),
        Verb.HandledEvents => Streams.EventReader.Handled,
        Verb.EventDelays => Streams.EventReader.TakeDelays(),
        Verb.Repeat => await services.GetRequiredService<FeatureCalls>().RepeatAsync(JsonSerializer.Deserialize<FeatureCall>(command.Word)!),
        Verb.ServeByteStreams => await ByteStreamCalls.ServeAsync(
            services.GetRequiredService<GossipNode>(), services.GetRequiredService<SiloSettings>().Peers!.TlsPort),
        Verb.Allocated => GC.GetTotalAllocatedBytes(precise: true),
        Verb.Heap => GC.GetTotalMemory(forceFullCollection: true),
        Verb.Compiled => Compiler.Seconds,
        _ => throw new ArgumentException($"A silo cannot '{command.Verb}'.", nameof(command)),
    };

    private static int NumberOf(Command command) => int.Parse(command.Word, CultureInfo.InvariantCulture);

    /// <summary>Calls again without waiting for Orleans' timeout of 30 s, which would hide the time of the recovery.</summary>
    private async Task<string> CallUntilAnsweredAsync(int key)
    {
        while (true)
        {
            var (call, next) = (grains.GetGrain<IPlaceGrain>(key).WhereAsync(), Task.Delay(CallAgain));
            await Task.WhenAny(call, next);
            if (call.IsCompletedSuccessfully)
            {
                return await call;
            }

            await next;
        }
    }

    private async Task<bool> SetCordonAsync(bool isCordoned)
    {
        var silos = services.GetRequiredService<GossipSilos>();
        await (isCordoned ? silos.CordonAsync(silo.SiloAddress) : silos.UncordonAsync(silo.SiloAddress));
        return silos.IsCordoned(silo.SiloAddress);
    }

    private async Task<SiloReport> ReportAsync()
    {
        var status = await services.GetRequiredService<GossipNode>().GetTableStatusAsync();
        return new SiloReport(
            silo.SiloAddress.ToParsableString(),
            membership.CurrentSnapshot.Members.Values.ToDictionary(static member => member.SiloAddress.ToParsableString(), static member => member.Status.ToString()),
            status.Voters.Length,
            status.Diagnosis);
    }
}

/// <summary>A grain that names its silo.</summary>
public interface IPlaceGrain : IGrainWithIntegerKey
{
    /// <summary>Gets the address of the grain's silo.</summary>
    Task<string> WhereAsync();
}

/// <inheritdoc cref="IPlaceGrain"/>
[RandomPlacement] // so that each silo gets some
public sealed class PlaceGrain(ILocalSiloDetails silo) : Grain, IPlaceGrain
{
    /// <inheritdoc/>
    public Task<string> WhereAsync() => Task.FromResult(silo.SiloAddress.ToParsableString());
}
