using System.CommandLine;
using Gossip.Primitives;
using Microsoft.Extensions.Configuration;

namespace Gossip.Tool;

/// <summary>
/// The options of the tool's own node. They come from the same appsettings.json and environment variables that an application reads, and from the
/// command line. When the tool runs in an application's folder, it therefore finds that application's cluster.
/// </summary>
internal sealed class NodeSettings
{
    /// <summary>The address of the tool's member if the application has none.</summary>
    public const string DefaultBindAddress = $"{Loopback}:0";

    private const string DefaultConfigFile = "appsettings.json";
    private const string Loopback = "127.0.0.1";
    private const int ThreeVoters = 3;

    private readonly Option<FileInfo> _config = new("--config")
    {
        Description = $"The JSON file with the section Gossip. Default: {DefaultConfigFile} in this folder",
        HelpName = "FILE",
        Recursive = true,
    };

    private readonly Option<string[]> _seeds =
        new("--seed", "-s") { Description = "The address of a member, in place of the configured seeds", HelpName = "ADDRESS", Recursive = true };
    private readonly Option<string> _cluster = new("--cluster", "-c") { Description = "The name of the cluster", HelpName = "NAME", Recursive = true };
    private readonly Option<string[]> _options = new("--option", "-o")
    {
        Description = "Any other option from docs/reference/configuration.md, such as Tls.CertificateFile=node.pem",
        HelpName = "NAME=VALUE",
        Recursive = true,
    };

    /// <summary>Checks the names in <c>--option</c> while the command line is parsed, so that verbs without a node refuse them too.</summary>
    public NodeSettings() => _options.Validators.Add(static result =>
    {
        foreach (var token in result.Tokens)
        {
            var error = Split(token.Value) is var (path, _)
                ? OptionNames.FindError(path)
                : $"'{token.Value}' is not a valid option: use NAME=VALUE, as in --option Profile=Wan.";
            if (error is not null)
            {
                result.AddError(UntrustedText.Clean(error));
            }
        }
    });

    public IEnumerable<Option> All => [_config, _seeds, _cluster, _options];

    /// <summary>Reads the configuration as a host does: the file, then the environment, then the command line.</summary>
    public IConfiguration Read(ParseResult parsed, ClusterNameSource names)
    {
        var application = ReadApplication(parsed);
        return new ConfigurationBuilder()
            .AddConfiguration(application)
            .AddInMemoryCollection(names == ClusterNameSource.Host ? [] : SiloSettings.Read(application))
            .AddInMemoryCollection(Overrides(parsed))
            .Build();
    }

    /// <summary>Reads only what the application reads: the files and the environment.</summary>
    /// <exception cref="ConfigurationFileException">A file has a syntax error.</exception>
    public IConfigurationRoot ReadApplication(ParseResult parsed)
    {
        var environment = Environment.GetEnvironmentVariable("DOTNET_ENVIRONMENT") ?? Environment.GetEnvironmentVariable("ASPNETCORE_ENVIRONMENT")
            ?? "Production";
        var builder = new ConfigurationBuilder().SetBasePath(Environment.CurrentDirectory).SetFileLoadExceptionHandler(ConfigurationFile.OnLoadFailed);
        if (parsed.GetValue(_config) is { } file)
        {
            builder.AddJsonFile(file.FullName);
        }
        else
        {
            builder.AddJsonFile(DefaultConfigFile, optional: true).AddJsonFile($"appsettings.{environment}.json", optional: true);
        }

        return builder.AddEnvironmentVariables().Build();
    }

    public bool OverridesSeeds(ParseResult parsed) => parsed.GetValue(_seeds) is { Length: > 0 };

    /// <summary>Applies <c>--cluster</c> and <c>--seed</c>, after the configuration has been bound.</summary>
    public void Apply(ParseResult parsed, GossipOptions options)
    {
        options.ClusterName = parsed.GetValue(_cluster) ?? options.ClusterName;
        if (parsed.GetValue(_seeds) is { Length: > 0 } seeds)
        {
            options.Seeds.Clear();
            options.SeedProviders.Clear(); // otherwise the configuration's seed provider would add the configured seeds back
            options.SeedsFile = null;
            foreach (var seed in seeds.SelectMany(static seed => TextValue.SplitList(seed)))
            {
                options.Seeds.Add(seed);
            }
        }
    }

    /// <summary>
    /// Sets the id, addresses and data directory of the tool's member. They are taken from the command line only, because the values in the file and
    /// the environment belong to the application. The member can vote on the cluster's table only if it is given a data directory.
    /// </summary>
    public void ApplyMemberOverrides(ParseResult parsed, GossipOptions options)
    {
        var overrides = new ConfigurationBuilder().AddInMemoryCollection(Overrides(parsed)).Build().GetSection(GossipOptions.SectionName);
        options.NodeId = overrides[nameof(options.NodeId)];
        options.BindAddress = overrides[nameof(options.BindAddress)] ?? options.BindAddress;
        options.AdvertiseAddress = overrides[nameof(options.AdvertiseAddress)] ?? options.AdvertiseAddress;
        options.Table!.DataDirectory = overrides[$"{nameof(options.Table)}:{nameof(TableOptions.DataDirectory)}"];
        options.Table.Votes = options.Table.DataDirectory is not null;
    }

    /// <summary>
    /// Converts an application's options into options for a client of its cluster. The client does not use the application's port, id or data
    /// directory.
    /// </summary>
    public static void ConfigureAsClient(GossipOptions options)
    {
        var minVoters = options.Table?.MinVoters;
        ConfigureAsNonVotingMember(options);
        options.Client = true;
        if (minVoters == ThreeVoters)
        {
            options.Table!.MinVoters = ThreeVoters; // a diagnosis then names the option
        }
    }

    /// <summary>
    /// Converts an application's options into options for an additional member, which listens on any free port and does not vote on the table.
    /// </summary>
    public static void ConfigureAsNonVotingMember(GossipOptions options)
    {
        var bind = ParseAddress(options.BindAddress);
        var advertised = ParseAddress(options.AdvertiseAddress);
        if (options.Seeds.Count == 0 && options.SeedsFile is null && (advertised ?? bind) is { Port: not 0 } applicationAddress)
        {
            // The first node of a cluster may have no seeds configured. In that case, use the application's own address as the seed.
            var host = applicationAddress.Host is "0.0.0.0" or "[::]" ? Loopback : applicationAddress.Host;
            options.Seeds.Add(
                $"{host}:{(applicationAddress.Port > 0 ? applicationAddress.Port : bind?.Port is > 0 and var port ? port : GossipAddress.DefaultPort)}");
        }

        options.BindAddress = bind is null ? DefaultBindAddress : $"{bind.Host}:0";
        options.AdvertiseAddress = advertised?.Host;
        options.NodeId = null;
        options.AllowLeaveRequests = false; // only an agent ends when its node leaves
        options.WebOnly = false;
        options.SeedsListAllNodes = false; // the platform does not list the tool's node
        options.Web.Address = null;
        options.Tags.Clear();
        options.Metadata.Clear();
        var given = options.Table ?? new TableOptions();
        options.Table = new TableOptions
        {
            Votes = false,
            Founding = TableFounding.Never,
            AcceptLoss = given.AcceptLoss,
            VersionFloor = given.VersionFloor,
            OperationTimeout = given.OperationTimeout,
            LeaseTime = given.LeaseTime,
        };
    }

    /// <summary>Parses an address into host and port. The port is -1 when the address has none.</summary>
    private static Uri? ParseAddress(string? address) => address is not null && Uri.TryCreate($"tcp://{address}", UriKind.Absolute, out var uri) ? uri : null;

    private IEnumerable<KeyValuePair<string, string?>> Overrides(ParseResult parsed) => (parsed.GetValue(_options) ?? [])
        .Select(static text => Split(text)!.Value)
        .Select(static option => new KeyValuePair<string, string?>($"{GossipOptions.SectionName}:{option.Path}", option.Value));

    /// <summary>Splits NAME=VALUE. Returns null if there is no name.</summary>
    private static (string Path, string Value)? Split(string text) =>
        text.IndexOf('=', StringComparison.Ordinal) is > 0 and var end ? (text[..end].Trim().Replace('.', ':'), text[(end + 1)..]) : null;
}
