using System.Collections.ObjectModel;
using System.Globalization;
using Gossip.Primitives;
using Microsoft.Extensions.Configuration;

namespace Gossip.Discovery;

/// <summary>
/// Reads seeds from a file with one address per line. A '#' begins a comment, which is safe because no address contains that character. The file is read on
/// every call rather than watched. Rereading detects changes on any file system, even when a mounted secret is replaced as a whole.
/// </summary>
internal sealed class FileSeeds(string path) : ISeedProvider
{
    /// <summary>The maximum file size in bytes. A larger file is probably not a list of seeds.</summary>
    public const int MaxBytes = 1024 * 1024;

    public async ValueTask<IReadOnlyList<string>> GetSeedsAsync(CancellationToken cancellationToken)
    {
        try
        {
            var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            await using (file.ConfigureAwait(false))
            {
                if (file.Length > MaxBytes)
                {
                    throw new IOException(
                        string.Create(
                            CultureInfo.InvariantCulture, $"the file has more than {MaxBytes} bytes, too many for a list of seeds. Correct its path"));
                }

                var bytes = new byte[file.Length];
                var length = await file.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, cancellationToken).ConfigureAwait(false);
                using var reader = new StreamReader(new MemoryStream(bytes, 0, length));
                return new SeedLines([.. TextValue.SplitLines(reader)]);
            }
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new IOException("the file does not exist. Create it with one address per line, or correct its path", e);
        }
    }

    public override string ToString() => $"the file '{path}'";
}

/// <summary>The seeds of a file, with their line numbers for error messages.</summary>
internal sealed class SeedLines((string Text, int Line)[] entries) : ReadOnlyCollection<string>([.. entries.Select(static entry => entry.Text)])
{
    public int LineOf(int index) => entries[index].Line;
}

/// <summary>Reads seeds from an environment variable.</summary>
internal sealed class EnvironmentSeeds(string variable) : ISeedProvider
{
    public ValueTask<IReadOnlyList<string>> GetSeedsAsync(CancellationToken cancellationToken) =>
        new([.. TextValue.SplitList(Environment.GetEnvironmentVariable(variable) ?? "")]);

    public override string ToString() => $"the environment variable {variable}";
}

/// <summary>Reads seeds from a list in the configuration, which may be reloaded.</summary>
/// <param name="section">The configuration section that contains the list.</param>
/// <param name="host">The host's whole configuration, if the host has added this provider by itself.</param>
internal sealed class ConfigurationSeeds(IConfiguration section, IConfiguration? host = null) : ISeedProvider
{
    /// <summary>Whether the host has added this provider. Its presence then does not imply that the user has configured any seeds.</summary>
    public bool IsAddedByHost => host is not null;

    /// <inheritdoc cref="SeedOrigin.Describe"/>
    public string? DescribeOrigin(string seed) => host is null ? null : SeedOrigin.Describe(seed, host);

    public ValueTask<IReadOnlyList<string>> GetSeedsAsync(CancellationToken cancellationToken) =>
        new([.. section is IConfigurationSection list ? ConfiguredList.Read(list, host) : TextValue.SplitList(section)]);

    public override string ToString() => section is IConfigurationSection { Path: var path } ? $"the configuration {path}" : "the configuration";
}

/// <summary>Gets seeds from a user-supplied function.</summary>
internal sealed class FunctionSeeds(Func<CancellationToken, ValueTask<IReadOnlyList<string>>> getSeeds) : ISeedProvider
{
    public ValueTask<IReadOnlyList<string>> GetSeedsAsync(CancellationToken cancellationToken) => getSeeds(cancellationToken);

    public override string ToString() => "a function";
}

/// <summary>
/// Gets seeds from a provider that is registered for dependency injection. The provider is resolved on the first call, not while the node's options are being
/// built, because its dependencies may need those options.
/// </summary>
internal sealed class ServiceSeeds(Type service, Func<ISeedProvider> get) : ISeedProvider
{
    public bool IsComplete => service.IsAssignableTo(typeof(ICompleteSeedProvider));

    public ValueTask<IReadOnlyList<string>> GetSeedsAsync(CancellationToken cancellationToken) => get().GetSeedsAsync(cancellationToken);

    public override string ToString() => $"the service {service.Name}";
}
