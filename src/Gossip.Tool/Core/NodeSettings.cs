using System.CommandLine;
using Gossip.Primitives;
using Microsoft.Extensions.Configuration;

namespace Gossip.Tool;

/// <summary>
/// The options of the tool's own node. They come from the file and the variables that an application reads, and from the command line. So the tool
/// finds the cluster of the application in whose folder it runs.
/// </summary>
internal sealed class NodeSettings
{
    private const string File = "appsettings.json";
    private const string Loopback = "127.0.0.1";

    private readonly Option<FileInfo> _config = new("--config") { Description = $"The JSON file with the section Gossip. Default: {File} in this folder", HelpName = "FILE", Recursive = true };
    private readonly Option<string[]> _seeds = new("--seed", "-s") { Description = "The address of a member, in place of the configured seeds", HelpName = "ADDRESS", Recursive = true };
    private readonly Option<string> _cluster = new("--cluster", "-c") { Description = "The name of the cluster", HelpName = "NAME", Recursive = true };
    private readonly Option<string[]> _options = new("--option", "-o") { Description = "Any other option of docs/configuration.md, such as Tls.CertificateFile=node.pem", HelpName = "NAME=VALUE", Recursive = true };

    public IEnumerable<Option> All => [_config, _seeds, _cluster, _options];

    /// <summary>Reads the configuration as a host does: the file, then the environment, then the command line.</summary>
    public IConfiguration Read(ParseResult parsed)
    {
        var environment = Environment.GetEnvironmentVariable("DOTNET_ENVIRONMENT") ?? Environment.GetEnvironmentVariable("ASPNETCORE_ENVIRONMENT") ?? "Production";
        var builder = new ConfigurationBuilder().SetBasePath(Environment.CurrentDirectory);
        if (parsed.GetValue(_config) is { } file)
        {
            builder.AddJsonFile(file.FullName);
        }
        else
        {
            builder.AddJsonFile(File, optional: true).AddJsonFile($"appsettings.{environment}.json", optional: true);
        }

        var application = builder.AddEnvironmentVariables().Build();
        return new ConfigurationBuilder().AddConfiguration(application).AddInMemoryCollection(SiloSettings.Read(application)).AddInMemoryCollection(Overrides(parsed)).Build();
    }

    /// <summary>Applies the rest of the command line after the configuration was bound.</summary>
    public void Apply(ParseResult parsed, GossipOptions options)
    {
        options.ClusterName = parsed.GetValue(_cluster) ?? options.ClusterName;
        if (parsed.GetValue(_seeds) is { Length: > 0 } seeds)
        {
            options.Seeds.Clear();
            options.SeedProviders.Clear(); // the provider of the configuration would add its seeds again
            options.SeedsFile = null;
            foreach (var seed in seeds.SelectMany(static seed => TextValue.Entries(seed)))
            {
                options.Seeds.Add(seed);
            }
        }
    }

    /// <summary>
    /// Sets the identity, the addresses and the data directory of the tool's member from the command line only. The values in the file and the
    /// variables belong to the application. With a data directory of its own, the tool's member can vote.
    /// </summary>
    public void ApplyOwn(ParseResult parsed, GossipOptions options)
    {
        var own = new ConfigurationBuilder().AddInMemoryCollection(Overrides(parsed)).Build().GetSection(GossipOptions.SectionName);
        options.NodeId = own[nameof(options.NodeId)];
        options.BindAddress = own[nameof(options.BindAddress)] ?? options.BindAddress;
        options.AdvertiseAddress = own[nameof(options.AdvertiseAddress)] ?? options.AdvertiseAddress;
        options.Table!.DataDirectory = own[$"{nameof(options.Table)}:{nameof(TableOptions.DataDirectory)}"];
        options.Table.Votes = options.Table.DataDirectory is not null;
    }

    /// <summary>Turns the options of an application into options for a client of its cluster. It does not use the application's port, identity or files.</summary>
    public static void BecomeClient(GossipOptions options)
    {
        BecomeGuest(options);
        options.Client = true;
    }

    /// <summary>Turns the options of an application into options for another member, which listens at a free port and does not vote.</summary>
    public static void BecomeGuest(GossipOptions options)
    {
        var bind = Place(options.BindAddress);
        var advertised = Place(options.AdvertiseAddress);
        if (options.Seeds.Count == 0 && options.SeedsFile is null && (advertised ?? bind) is { Port: not 0 } application)
        {
            // The first node of a cluster needs no seeds. Its operator reaches it at its own address.
            var host = application.Host is "0.0.0.0" or "[::]" ? Loopback : application.Host;
            options.Seeds.Add($"{host}:{(application.Port > 0 ? application.Port : bind?.Port is > 0 and var port ? port : GossipAddress.DefaultPort)}");
        }

        options.BindAddress = $"{bind?.Host ?? Loopback}:0";
        options.AdvertiseAddress = advertised?.Host;
        options.NodeId = null;
        options.WebOnly = false;
        options.Web.Address = null;
        options.Tags.Clear();
        options.Metadata.Clear();
        var timeout = (options.Table ?? new TableOptions()).OperationTimeout;
        options.Table = new TableOptions { Votes = false, Founding = TableFounding.Never, VersionFloor = options.Table?.VersionFloor ?? default, OperationTimeout = timeout };
    }

    /// <summary>Parses an address into host and port. The port is -1 when the address has none.</summary>
    private static Uri? Place(string? address) => address is not null && Uri.TryCreate($"tcp://{address}", UriKind.Absolute, out var place) ? place : null;

    private IEnumerable<KeyValuePair<string, string?>> Overrides(ParseResult parsed) => (parsed.GetValue(_options) ?? []).Select(Pair);

    private static KeyValuePair<string, string?> Pair(string text) => text.IndexOf('=', StringComparison.Ordinal) is > 0 and var end
        ? new($"{GossipOptions.SectionName}:{text[..end].Trim().Replace(".", ":", StringComparison.Ordinal)}", text[(end + 1)..])
        : throw new ToolException(ExitCode.Usage, $"'{text}' is no option: write NAME=VALUE, as in --option Profile=Wan.");
}
