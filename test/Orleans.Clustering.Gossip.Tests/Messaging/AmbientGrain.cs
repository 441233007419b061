using System.Diagnostics;

namespace Shop; // Orleans traces the interfaces in its own namespaces as a part of its runtime

/// <summary>Tells what has travelled with a grain call.</summary>
public interface IAmbientGrain : IGrainWithIntegerKey
{
    Task<string> GetAsync(string key);

    Task<string> GetTraceAsync();
}

public sealed class AmbientGrain : Grain, IAmbientGrain
{
    public Task<string> GetAsync(string key) => Task.FromResult($"{RequestContext.Get(key)}");

    public Task<string> GetTraceAsync() => Task.FromResult($"{Activity.Current?.TraceId} {Activity.Current?.GetBaggageItem("shop")}");
}
