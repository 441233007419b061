using System.Collections;
using System.Globalization;
using System.Reflection;
using System.Text.RegularExpressions;
using Gossip.Discovery;
using Gossip.Messaging;
using Gossip.Runtime;
using Gossip.Swim;
using Gossip.Tables;
using Gossip.Tests.Wire;
using Gossip.Topics;
using Gossip.Transport;
using Xunit;

namespace Gossip.Tests.Hosting;

/// <summary>Compares docs/reference/configuration.md with the options: the page has each option of a node with its default, and no other.</summary>
public sealed partial class ConfigurationDocumentTests
{
    private static readonly string Text = RepositoryFile.Read("docs", "reference", "configuration.md");

    public static TheoryData<Type> Parts =>
        [typeof(GossipOptions), typeof(MessagingOptions), typeof(StreamingOptions), typeof(TableOptions), typeof(TlsOptions), typeof(WebOptions)];

    [Fact]
    public void Tested_parts_are_all_nested_option_classes()
    {
        var parts = typeof(GossipOptions).GetProperties()
            .Select(property => property.PropertyType)
            .Where(type => type.Name.EndsWith("Options", StringComparison.Ordinal));
        Assert.Equal(parts.Append(typeof(GossipOptions)).Select(type => type.Name).Order(), Parts.Select(row => row.Data.Name).Order());
    }

    [Theory]
    [MemberData(nameof(Parts))]
    public void Every_option_is_in_the_table_with_its_default(Type part)
    {
        var options = Activator.CreateInstance(part)!;
        var rows = Rows(part.Name);
        Assert.Equal(part.GetProperties(BindingFlags.Public | BindingFlags.Instance).Select(property => property.Name).Order(), rows.Keys.Order());
        foreach (var property in part.GetProperties())
        {
            var (written, range) = rows[property.Name];
            Assert.True(IsDefault(property.GetValue(options), written), $"{part.Name}.{property.Name} is {property.GetValue(options)}, and not '{written}'.");
            Assert.True(
                range.Length > 0 || property.PropertyType == typeof(bool) || property.PropertyType == typeof(MessagingOptions)
                || property.PropertyType == typeof(StreamingOptions) || property.PropertyType == typeof(WebOptions),
                $"{property.Name} has no range.");
        }
    }

    [Fact]
    public void Documented_fixed_limits_match_the_code()
    {
        var transport = new TransportOptions { BindEndpoint = default };
        long[] limits =
        [
            MetadataLimits.Default.MaxEntries,
            MetadataLimits.Default.MaxKeyBytes,
            TagExpression.MaxLength,
            TagExpression.MaxDepth,
            MessageLimits.MaxHeaders,
            MessageLimits.MaxHeaderBytes,
            GossipMessaging.MaxMessageSize,
            MessageLimits.MaxErrorBytes,
            (long)MessageLimits.MaxTimeout.TotalSeconds,
            BroadcastLimits.MaxBody,
            BroadcastLimits.PerOrigin,
            HookEntry.Capacity,
            HookEntry.MaxBytes,
            GossipChannels.Capacity,
            transport.MaxConnections,
            transport.SendQueueBytes,
            TopicLimits.MaxSubscriptions,
            TopicLimits.MaxClientSubscriptions,
            TopicLimits.MaxTopicBytes,
            TopicLimits.MaxLevels,
            TopicLimits.MaxGroupBytes,
            TopicLimits.MaxInboxCapacity,
            ClientProxies.MaxClients,
            TableLimits.MaxKeyBytes,
            TableLimits.MaxRowBytes,
            TableLimits.MaxBytes,
            TableLimits.MaxApplicationBytes,
            HeartbeatPublisher.MaxRows,
            GossipStore.MaxKeySize,
            LockOptions.MaxPermits,
            GossipStore.MaxValueSize,
            GossipStore.MaxSize,
            StoreTransaction.MaxCount,
            StoreTransaction.MaxSize,
            global::Gossip.Coordination.CoordinationLimits.MaxBytes,
            global::Gossip.Paxos.Sessions.MaxOutstanding,
            global::Gossip.Paxos.Configuration.MaxAcceptors,
            global::Gossip.Paxos.Configuration.MaxBootstrapNodes,
            SeedSources.MaxSeeds,
            SeedResolver.MaxEndpoints,
            FileSeeds.MaxBytes,
        ];
        Assert.Equal(
            limits,
            LimitRow().Matches(SectionOf("## Fixed limits\n", "\n## ")).Select(row => long.Parse(row.Groups["limit"].ValueSpan, CultureInfo.InvariantCulture)));
    }

    private static bool IsDefault(object? value, string written) => value switch
    {
        null => written == "none",
        bool flag => written == (flag ? "true" : "false"),
        string { Length: 0 } => written == "empty",
        string text => written == text,
        Enum name => written == name.ToString(),
        int or long => Number(written) == Convert.ToDouble(value, CultureInfo.InvariantCulture),
        TimeSpan time => Number(written) == time.TotalSeconds,
        IEnumerable none => written == "none" && !none.GetEnumerator().MoveNext(),
        MessageTypeRegistry => written == "none",
        _ => written == "set",
    };

    private static double Number(string written)
    {
        var match = Quantity().Match(written);
        Assert.True(match.Success, $"'{written}' is no number.");
        return double.Parse(match.Groups["number"].ValueSpan, CultureInfo.InvariantCulture) * (match.Groups["unit"].Value switch
        {
            "KiB" => 1 << 10,
            "MiB" => 1 << 20,
            _ => 1,
        });
    }

    private static Dictionary<string, (string Default, string Range)> Rows(string part) =>
        Row().Matches(SectionOf($"## {part}\n", "\n## "))
            .ToDictionary(row => row.Groups["name"].Value, row => (row.Groups["default"].Value.Trim(), row.Groups["range"].Value.Trim()));

    private static string SectionOf(string heading, string next)
    {
        var start = Text.IndexOf(heading, StringComparison.Ordinal);
        Assert.True(start >= 0, $"There is no section {heading.Trim()}.");
        var end = Text.IndexOf(next, start + heading.Length, StringComparison.Ordinal);
        return Text[start..(end < 0 ? Text.Length : end)];
    }

    [GeneratedRegex(@"^\| `(?<name>\w+)` \|(?<default>[^|]*)\|(?<range>[^|]*)\|$", RegexOptions.Multiline)]
    private static partial Regex Row();

    [GeneratedRegex(@"^\| [^|]+ \| (?<limit>\d+) \|$", RegexOptions.Multiline)]
    private static partial Regex LimitRow();

    [GeneratedRegex(@"^(?<number>\d+)( (?<unit>s|KiB|MiB))?$")]
    private static partial Regex Quantity();
}
