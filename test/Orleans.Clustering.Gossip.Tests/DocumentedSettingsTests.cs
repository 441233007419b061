using System.Collections;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Gossip;
using Gossip.Node;
using Gossip.Tests.Wire;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>
/// Compares the settings in the README and the docs with the options: the JSON examples, and each key and variable in the text and in manifests.
/// </summary>
public sealed partial class DocumentedSettingsTests
{
    private const string Cluster = "shop";

    /// <summary>Keys that are not options of a node.</summary>
    private static readonly Dictionary<string, Type> Others = new() { ["Listener"] = typeof(GossipWebListenerOptions) };

    public static TheoryData<string> Pages => [.. DocumentationTests.Files.Where(static page => Example().IsMatch(RepositoryFile.Read(page)))];

    [Theory]
    [MemberData(nameof(Pages))]
    public async Task Json_examples_set_options(string page)
    {
        foreach (Match example in Example().Matches(RepositoryFile.Read(page)))
        {
            await CheckAsync(example.Groups["json"].Value);
        }
    }

    [Fact]
    public void Keys_and_variables_in_the_text_are_options()
    {
        var unknown = from page in DocumentationTests.Files
                      from key in Key().Matches(RepositoryFile.Read(page)).Select(static match => match.Groups["key"].Value)
                      where !IsOption(key.Replace("__", ":", StringComparison.Ordinal).Split(':', StringSplitOptions.RemoveEmptyEntries))
                      select $"{page}: {key}";
        Assert.Empty(unknown);
    }

    private static async Task CheckAsync(string json)
    {
        var sections = JsonElement.Parse(json).EnumerateObject().Select(static section => section.Name).ToList();
        Assert.Empty(sections.Except(["Orleans", "Gossip", "Logging"]));
        var isSilo = sections.Contains("Orleans") || json.Contains(nameof(GossipClusteringOptions.DeathVotes), StringComparison.Ordinal);
        using var warnings = new Warnings();
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Configuration.AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(json)));
        builder.Services.AddSingleton<ILoggerProvider>(warnings);
        if (isSilo && sections.Contains("Gossip"))
        {
            builder.UseOrleans(static silo => silo.UseGossipClustering());
        }
        else if (isSilo)
        {
            builder.UseOrleans();
        }
        else
        {
            Assert.True(builder.Configuration.GetSection(GossipOptions.SectionName).Exists(), json);
            builder.AddGossip();
        }

        builder.Services.Configure<GossipOptions>(static options => options.EncryptionKeys.Add(GossipKeys.Generate())); // the docs give it in the environment
        using var host = builder.Build();

        Assert.Empty(GossipOptionsValidator.Check(host.Services.GetRequiredService<IOptions<GossipOptions>>().Value));
        foreach (var validator in host.Services.GetServices<IConfigurationValidator>().OfType<SiloDirectoryValidator>())
        {
            validator.ValidateConfiguration();
        }

        foreach (var validator in host.Services.GetServices<IAsyncStartupValidator>())
        {
            await validator.ValidateAsync(TestContext.Current.CancellationToken);
        }

        Assert.Empty(warnings.Lines);
        Assert.Equal(
            isSilo && json.Contains(nameof(ClusterOptions.ClusterId), StringComparison.Ordinal),
            host.Services.GetService<IOptions<ClusterOptions>>()?.Value is { ClusterId: Cluster, ServiceId: Cluster });
    }

    /// <summary>Whether a path of names leads to an option.</summary>
    private static bool IsOption(IEnumerable<string> path)
    {
        var type = typeof(GossipClusteringOptions);
        foreach (var name in path)
        {
            var isIndex = typeof(IEnumerable).IsAssignableFrom(type) && name.All(char.IsAsciiDigit);
            var isDictionaryKey = typeof(IDictionary<string, string>).IsAssignableFrom(type);
            type = isIndex || isDictionaryKey ? typeof(string) : type?.GetProperty(name)?.PropertyType ?? Others.GetValueOrDefault(name);
        }

        return type is not null;
    }

    [GeneratedRegex(@"^ *```json\r?\n(?<json>.*?)^ *```", RegexOptions.Singleline | RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex Example();

    [GeneratedRegex(@"\b(Gossip|Orleans(:|__)Clustering)(?<key>((:|__)[A-Za-z0-9]+)+)", RegexOptions.ExplicitCapture)]
    private static partial Regex Key();
}
