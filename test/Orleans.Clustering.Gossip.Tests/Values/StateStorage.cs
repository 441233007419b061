using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Orleans.Storage;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Writes and reads states as <c>AddGossipGrainStorage</c> does, without a store. It allows classes without <c>[GenerateSerializer]</c>.</summary>
public sealed class StateStorage : IDisposable
{
    private static readonly GrainId Grain = GrainId.Create("shop", "7");

    private readonly StateFormatTests.Services _silo;
    private readonly StateFormat _format;

    public StateStorage()
        : this(static _ => { })
    {
    }

    internal StateStorage(Action<OrleansJsonSerializerOptions> configure)
    {
        _silo = new(services => services.Configure<OrleansJsonSerializerOptions>(static options => options.AllowAllTypes = true).Configure(configure));
        _format = new("carts", OfOrleans, _silo.Provider);
    }

    /// <summary>The serializer of the other providers, which 0.13 has used too.</summary>
    public IGrainStorageSerializer OfOrleans => _silo.Provider.GetRequiredService<IGrainStorageSerializer>();

    public IGrainFactory Grains => _silo.Provider.GetRequiredService<IGrainFactory>();

    public BinaryData Write<T>(T state) => new(_format.Write(Grain, state));

    public T Read<T>(BinaryData stored) => _format.Read<T>(Grain, stored)!;

    public T Pass<T>(T state) => Read<T>(Write(state));

    public void Dispose() => _silo.Dispose();
}
