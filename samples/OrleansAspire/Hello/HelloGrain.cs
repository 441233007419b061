namespace Hello;

/// <summary>A grain that says hello, and names the silo on which it runs.</summary>
public interface IHelloGrain : IGrainWithStringKey
{
    /// <summary>Returns a greeting.</summary>
    Task<string> SayHelloAsync(string whom);
}

/// <inheritdoc cref="IHelloGrain"/>
public sealed class HelloGrain(ILocalSiloDetails silo) : Grain, IHelloGrain
{
    public Task<string> SayHelloAsync(string whom) => Task.FromResult($"Hello {whom}, from silo {silo.SiloAddress.ToParsableString()} in process {Environment.ProcessId}.");
}
