using Microsoft.Extensions.Options;
using Orleans.Clustering.Gossip;

namespace Team;

public sealed class Clerk(ILocalSiloDetails silo, IOptions<GossipClusteringOptions> options) : Grain, IClerk
{
    public Task<string> GetSiloAsync() => Task.FromResult(silo.Name);

    public Task<string?> GetVariableAsync(string name) => Task.FromResult(Environment.GetEnvironmentVariable(name));

    public Task<bool> IsRootAsync() => Task.FromResult(Environment.IsPrivilegedProcess);

    public Task<bool> HasGossipTlsAsync() => Task.FromResult(options.Value.Tls is not null);

    public Task CrashAsync()
    {
        new Thread(static () =>
        {
            Thread.Sleep(TimeSpan.FromSeconds(0.5));
            throw new InvalidOperationException("The till is empty.");
        }).Start();
        return Task.CompletedTask;
    }
}
