using System.Globalization;
using Gossip;
using Gossip.Containers;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// In a container of Orleans.Gossip.Testcontainers, undoes the production settings that no variable of the section <c>Gossip</c> can override. It is a
/// validator because those run last, after any <c>PostConfigure</c> of the application.
/// </summary>
internal sealed class TestOverrides(IConfiguration? configuration = null) : IValidateOptions<GossipClusteringOptions>
{
    private const string AllNetworks = "0.0.0.0/0";

    /// <summary>Every data directory has this file.</summary>
    private const string IdentityFile = "identity";

    public static void Register(IServiceCollection services)
    {
        if (TestVariables.Read(TestVariables.PauseLimit) is [var limit])
        {
            services.Configure<GossipClusteringOptions>(options => options.PauseLimit = TimeSpan.Parse(limit, CultureInfo.InvariantCulture));
        }

        if (TestVariables.Read(TestVariables.Undo).Length > 0)
        {
            services.AddSingleton<IValidateOptions<GossipClusteringOptions>, TestOverrides>();
        }
    }

    public ValidateOptionsResult Validate(string? name, GossipClusteringOptions options)
    {
        foreach (var option in TestVariables.Read(TestVariables.Undo))
        {
            Undo(option, options);
        }

        options.Table?.AcceptLoss = true; // a test's containers may have no volumes
        if (options.Table is { Founding: TableFounding.Default, DataDirectory: not null } table)
        {
            CreateTableWithoutTool(table);
        }

        return ValidateOptionsResult.Success;
    }

    private void Undo(string option, GossipClusteringOptions options)
    {
        switch (option)
        {
            case nameof(options.AllowedNetworks) when options.AllowedNetworks.Count > 0:
                options.AllowedNetworks.Add(AllNetworks);
                break;
            case nameof(options.AdvertiseAddress) when IsConfigured(option, options.AdvertiseAddress):
                options.AdvertiseAddress = null;
                break;
            case nameof(options.SeedsFile) when !File.Exists(options.SeedsFile):
                options.SeedsFile = null;
                break;
            case nameof(options.DnsServers):
                options.DnsServers.Clear();
                break;
            case nameof(options.Tls):
                options.Tls = null;
                break;
            case nameof(options.DeathVotes):
                options.DeathVotes = null;
                break;
            case nameof(TableOptions.DataDirectory) when options.Table is { DataDirectory: { } directory } table && !IsPreparedByTest(directory):
                table.DataDirectory = MoveToVolume(directory);
                break;
            case nameof(TableOptions.Founding) when options.Table is { Founding: TableFounding.Never } table && !HasTableFiles(table.DataDirectory):
                table.Founding = TableFounding.Seeds;
                break;
            default:
                break;
        }
    }

    /// <summary>No test runs <c>gossip table init</c>. A silo that is added later knows no number, and waits for the table of the first ones.</summary>
    private static void CreateTableWithoutTool(TableOptions table)
    {
        if (table.InitialNodes == 0 && TestVariables.Read(TestVariables.FirstSilos) is [var count])
        {
            table.InitialNodes = int.Parse(count, CultureInfo.InvariantCulture);
        }

        if (table.InitialNodes > 0)
        {
            table.Founding = TableFounding.Seeds;
        }
    }

    /// <summary>An address in code stays, because the test should show whether the code finds the right one.</summary>
    private bool IsConfigured(string option, string? value) =>
        value == configuration?.GetSection(GossipOptions.SectionName)[option] || value == ProviderSection.Clustering.Find(configuration)?[option];

    private static bool IsPreparedByTest(string directory)
    {
        if (string.IsNullOrWhiteSpace(directory))
        {
            return true; // the validation of the node names that mistake
        }

        var path = Path.GetFullPath(directory) + Path.DirectorySeparatorChar;
        var isMounted = TestVariables.Read(TestVariables.Mounts).Any(mount => path.StartsWith(mount.TrimEnd('/') + '/', StringComparison.Ordinal));
        return isMounted || HasTableFiles(path);
    }

    /// <summary>Leaves a link where the container allows one, so that a test still finds the files at the silo's own path.</summary>
    private static string MoveToVolume(string directory)
    {
        var volume = Environment.GetEnvironmentVariable(TestVariables.DataDirectory) ?? directory;
        var original = new DirectoryInfo(Path.TrimEndingDirectorySeparator(directory));
        try
        {
            if (original.FullName != Path.GetFullPath(volume))
            {
                original.Create();
                original.Delete(recursive: false);
                original.CreateAsSymbolicLink(volume);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The folder has other files, or this user may not change it.
        }

        return volume;
    }

    private static bool HasTableFiles(string? directory) => directory is not null && File.Exists(Path.Combine(directory, IdentityFile));
}
