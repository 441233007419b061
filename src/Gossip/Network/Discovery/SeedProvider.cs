using Gossip.Discovery;
using Microsoft.Extensions.Configuration;

namespace Gossip;

/// <summary>Creates seed providers for <see cref="GossipOptions.SeedProviders"/>.</summary>
public static class SeedProvider
{
    /// <summary>The environment variable that <see cref="FromEnvironment"/> reads by default: <c>GOSSIP_SEEDS</c>.</summary>
    public const string DefaultVariable = "GOSSIP_SEEDS";

    /// <summary>
    /// Creates a provider that reads a file with one address per line. A <c>#</c> begins a comment. The file is read on every call, so it may change while the
    /// node runs.
    /// </summary>
    /// <param name="path">The path of the file. The file may be at most 1 MiB. If it is missing, the node logs a warning and tries again later.</param>
    /// <returns>The provider.</returns>
    /// <exception cref="ArgumentException">The path is empty.</exception>
    public static ISeedProvider FromFile(string path)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        return new FileSeeds(path);
    }

    /// <summary>
    /// Creates a provider that reads an environment variable, with addresses separated by commas, semicolons or spaces. An unset variable gives no seeds.
    /// </summary>
    /// <param name="variable">The name of the variable. Default: <see cref="DefaultVariable"/>.</param>
    /// <returns>The provider.</returns>
    /// <exception cref="ArgumentException">The name is empty.</exception>
    public static ISeedProvider FromEnvironment(string variable = DefaultVariable)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(variable);
        return new EnvironmentSeeds(variable);
    }

    /// <summary>
    /// Creates a provider that reads a list in the configuration. After the configuration is reloaded, the provider returns the new addresses. In a .NET host,
    /// such a provider is added automatically for <c>Gossip:Seeds</c>.
    /// </summary>
    /// <param name="section">The section whose children are addresses.</param>
    /// <returns>The provider.</returns>
    public static ISeedProvider FromConfiguration(IConfiguration section)
    {
        ArgumentNullException.ThrowIfNull(section);
        return new ConfigurationSeeds(section);
    }

    /// <summary>Creates a provider that calls a function.</summary>
    /// <param name="getSeeds">The function. For its expected result and its time limits, see <see cref="ISeedProvider.GetSeedsAsync"/>.</param>
    /// <returns>The provider.</returns>
    public static ISeedProvider From(Func<CancellationToken, ValueTask<IReadOnlyList<string>>> getSeeds)
    {
        ArgumentNullException.ThrowIfNull(getSeeds);
        return new FunctionSeeds(getSeeds);
    }
}
