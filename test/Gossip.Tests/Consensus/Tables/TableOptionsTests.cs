using Gossip.Node;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Xunit;

namespace Gossip.Tests.Tables;

/// <summary>How a table is asked for, and what is refused before anything starts.</summary>
public sealed class TableOptionsTests
{
    public static TheoryData<string, Action<GossipOptions, TableOptions>> Mistakes => new()
    {
        { "Table.DataDirectory", (_, table) => table.DataDirectory = " " },
        { "Table.Zone", (_, table) => table.Zone = new string('z', 257) },
        { "Table.Zone", (_, table) => table.Zone = null! },
        { "Table.OperationTimeout", (_, table) => table.OperationTimeout = TimeSpan.Zero },
        { "Table.OperationTimeout", (_, table) => table.OperationTimeout = TimeSpan.FromMinutes(2.1) },
        { "Table.LeaseTime", (_, table) => table.LeaseTime = TimeSpan.FromSeconds(1.9) },
        { "Table.LeaseTime", (_, table) => table.LeaseTime = TimeSpan.FromMinutes(5.1) },
        { "Table.VersionFloor", (_, table) => table.VersionFloor = (TableVersionFloor)9 },
        { "Table.Founding", (_, table) => table.Founding = (TableFounding)9 },
        { "Table.Founding", (_, table) => (table.Founding, table.Votes) = (TableFounding.Single, false) },
        { "Table.Founding = Single", (options, _) => Beyond(options) },
        { "Table.InitialNodes", (options, _) => Beyond(options, "gossip.example") },
        { "Table.InitialNodes", (options, _) => options.Seeds.Add("localhost") },
        { "'10.0.0.4' twice", (options, _) => Beyond(options, "10.0.0.4:11511", "10.0.0.4") },
        { "'[2001:DB8:0::1]' twice", (options, _) => Beyond(options, "[2001:db8::1]:11511", "[2001:DB8:0::1]") },
        { "Table.InitialNodes is 65", (_, table) => table.InitialNodes = 65 },
        { "Table.InitialNodes and Table.Founding = Single", (_, table) => (table.InitialNodes, table.Founding) = (3, TableFounding.Single) },
    };

    public static TheoryData<TableFounding, Action<GossipOptions, TableOptions>> Foundings => new()
    {
        { TableFounding.Single, (_, _) => { } },
        { TableFounding.Single, (options, _) => options.BindAddress = "127.0.0.1:0" },
        { TableFounding.Seeds, (options, _) => options.Seeds.Add("127.0.0.1:11511") },
        { TableFounding.Seeds, (options, _) => Beyond(options, "10.0.0.4", "10.0.0.5", "10.0.0.6:7") },
        { TableFounding.Single, (options, table) => { Beyond(options); table.Founding = TableFounding.Single; } },
        { TableFounding.Never, (options, table) => { Beyond(options); table.Founding = TableFounding.Never; } },
        { TableFounding.Never, (options, table) => { Beyond(options, "gossip.example"); table.Votes = false; } },
        { TableFounding.Seeds, (options, table) => { Beyond(options, "gossip.example"); table.InitialNodes = 3; } },
        { TableFounding.Never, (_, table) => (table.InitialNodes, table.Founding) = (3, TableFounding.Never) },
    };

    [Theory]
    [MemberData(nameof(Mistakes), DisableDiscoveryEnumeration = true)]
    public void Invalid_table_option_is_named_in_the_error(string text, Action<GossipOptions, TableOptions> mistake)
    {
        var options = With(mistake);
        Assert.Contains(text, Assert.Single(GossipOptionsValidator.Check(options)), StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Foundings), DisableDiscoveryEnumeration = true)]
    public void Bootstrap_mode_follows_from_the_options(TableFounding expected, Action<GossipOptions, TableOptions> set)
    {
        var options = With(set);
        Assert.Empty(GossipOptionsValidator.Check(options));
        Assert.Equal(
            expected,
            options.Table!.GetEffectiveFounding(options.BindAddress?.StartsWith("127.", StringComparison.Ordinal) != false, options.Seeds.Count > 0));
    }

    [Fact]
    public void Options_without_a_table_need_no_bootstrap_mode()
    {
        GossipOptions options = new();
        Beyond(options);
        Assert.Empty(GossipOptionsValidator.Check(options));
    }

    [Fact]
    public void Table_options_bind_from_configuration()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["Gossip:Table:DataDirectory"] = "data",
            ["Gossip:Table:Votes"] = "false",
            ["Gossip:Table:Zone"] = "eu-1",
            ["Gossip:Table:Founding"] = "Seeds",
            ["Gossip:Table:InitialNodes"] = "3",
            ["Gossip:Table:OperationTimeout"] = "00:00:07",
            ["Gossip:Table:LeaseTime"] = "00:00:02",
            ["Gossip:Table:VersionFloor"] = "Clock",
        });
        builder.AddGossip();
        using var host = builder.Build();

        var table = host.Services.GetRequiredService<IOptions<GossipOptions>>().Value.Table!;
        Assert.Equal(("data", false, "eu-1"), (table.DataDirectory, table.Votes, table.Zone));
        Assert.Equal((TableFounding.Seeds, 3), (table.Founding, table.InitialNodes));
        Assert.Equal((TimeSpan.FromSeconds(7), TableVersionFloor.Clock), (table.OperationTimeout, table.VersionFloor));
        Assert.Equal(TimeSpan.FromSeconds(2), table.LeaseTime);
    }

    [Fact]
    public void Configuration_without_a_Table_section_creates_no_table()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.AddGossip();
        using var host = builder.Build();
        Assert.Null(host.Services.GetRequiredService<IOptions<GossipOptions>>().Value.Table);
    }

    private static GossipOptions With(Action<GossipOptions, TableOptions> set)
    {
        GossipOptions options = new() { Table = new TableOptions() };
        set(options, options.Table);
        return options;
    }

    private static void Beyond(GossipOptions options, params string[] seeds)
    {
        (options.BindAddress, options.AllowPlaintext) = ("0.0.0.0:11511", true);
        Array.ForEach(seeds, options.Seeds.Add);
    }
}
