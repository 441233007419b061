using Gossip.Node;
using Microsoft.Extensions.Options;

namespace Gossip.Hosting;

/// <summary>Keeps a host from starting if it could hold a feature's data only in memory.</summary>
/// <param name="data">Names the data in the error.</param>
internal sealed class DataDirectoryValidator(string data) : IValidateOptions<GossipOptions>
{
    public ValidateOptionsResult Validate(string? name, GossipOptions options) =>
        name == Options.DefaultName && VolatileStorageRule.Validate(options, data) is { } problem
            ? ValidateOptionsResult.Fail(problem)
            : ValidateOptionsResult.Success;
}
