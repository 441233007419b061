using System.Text.RegularExpressions;
using Gossip;
using Gossip.Tests.Wire;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>The names that a file of a silo can use when it imports the namespaces of Orleans, MessagePack and this library.</summary>
[Real]
public partial class SiloFileTests
{
    /// <summary>The usual imports of a silo's files, in addition to the implicit ones.</summary>
    private const string Usings = """
        using System.Collections.Immutable;
        using System.Diagnostics.Metrics;
        using System.Net;
        using System.Text.Json;
        using Gossip;
        using MessagePack;
        using Microsoft.Extensions.Options;
        using Orleans.Clustering.Gossip;
        using Orleans.Concurrency;
        using Orleans.Configuration;
        using Orleans.Connections.Security;
        using Orleans.Messaging;
        using Orleans.Metadata;
        using Orleans.Placement;
        using Orleans.Providers;
        using Orleans.Runtime.Placement;
        using Orleans.Serialization;
        using Orleans.Streams;
        using Orleans.Timers;

        """;

    /// <summary>
    /// The codecs of the packages Microsoft.Orleans.Serialization.SystemTextJson and Microsoft.Orleans.Serialization.MessagePack, which
    /// these tests do not load.
    /// </summary>
    private const string CodecsOfOrleans = """
        namespace Orleans.Serialization
        {
            public class JsonCodec;
            public class MessagePackCodec;
        }
        """;

    [Fact]
    public void Silo_file_with_all_usings_compiles_with_the_documented_aliases()
    {
        var aliases = Alias().Matches(RepositoryFile.Read("docs/reference/configuration.md"))
            .ToDictionary(static match => match.Groups["name"].Value, static match => match.Value, StringComparer.Ordinal);

        Assert.Equal(Errors("").Order(StringComparer.Ordinal), aliases.Keys.Select(static name => $"CS0104 {name}").Order(StringComparer.Ordinal));
        Assert.Empty(Errors(string.Join('\n', aliases.Values)));
    }

    /// <summary>The errors of a file that names every public type of the library.</summary>
    private static IEnumerable<string> Errors(string aliases)
    {
        var types = typeof(GossipNode).Assembly.GetExportedTypes()
            .Concat(typeof(GossipClusteringOptions).Assembly.GetExportedTypes())
            .Where(static type => !type.IsNested && !type.Namespace!.StartsWith("OrleansCodeGen", StringComparison.Ordinal));
        var uses = types
            .Select(static type => type.Name.Replace("`1", "<>", StringComparison.Ordinal).Replace("`2", "<,>", StringComparison.Ordinal))
            .Select(static name => $"    typeof({name}),\n");
        return Compiler.Errors(Compiler.Parse($$"""
            {{Usings}}
            {{aliases}}
            {{CodecsOfOrleans}}
            class Silo
            {
                Type[] all =
                [
            {{string.Concat(uses)}}
                ];
            }
            """)).Select(static error => $"{error.Id} {error.Location.SourceTree?.GetText().ToString(error.Location.SourceSpan)}");
    }

    [GeneratedRegex("^using (?<name>[A-Za-z]+) = [A-Za-z.]+;", RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex Alias();
}
