using System.Collections.Concurrent;
using Orleans.Placement;

namespace Gossip.SiloProgram.Twins;

/// <summary>A grain that records when each of its activations serves.</summary>
public interface IWitnessGrain : IGrainWithStringKey
{
    Task ServeAsync(int round);

    Task TakeAsync(byte[] upload);
}

[RandomPlacement] // so that each silo gets some
internal sealed class WitnessGrain(Activations activations) : Grain, IWitnessGrain
{
    private TimeSpan? _first;

    public Task ServeAsync(int round)
    {
        var now = Protocol.Now;
        _first ??= now;
        activations[GrainContext.ActivationId] = new Activation(round, this.GetPrimaryKeyString(), _first.Value, now);
        return Task.CompletedTask;
    }

    public Task TakeAsync(byte[] upload) => Task.CompletedTask;
}

/// <summary>All activations that a silo has had.</summary>
internal sealed class Activations : ConcurrentDictionary<ActivationId, Activation>;
