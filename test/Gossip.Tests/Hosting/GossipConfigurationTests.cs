using System.Reflection;
using System.Text;
using Gossip.Node;
using Gossip.Tests.Security;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Xunit;

namespace Gossip.Tests.Hosting;

/// <summary>
/// Tests configuration values in the notations that people and tools use. <c>OptionSection</c> reads each value, refuses it, or logs it with its key.
/// </summary>
public sealed class GossipConfigurationTests
{
    private const string Key = "U0VDUkVUU0VDUkVUU0VDUkVUU0VDUkVUU0VDUkVUUzE=";

    /// <summary>Options that hold code, which no configuration can give.</summary>
    private static readonly Type[] Parts = [typeof(MessagingOptions), typeof(StreamingOptions), typeof(TableOptions), typeof(TlsOptions), typeof(WebOptions)];

    [Fact]
    public void Every_simple_option_can_be_set_by_configuration()
    {
        var set = 0;
        Check(typeof(GossipOptions), "", static options => options);
        foreach (var part in typeof(GossipOptions).GetProperties().Where(property => Parts.Contains(property.PropertyType)))
        {
            Check(part.PropertyType, part.Name + ":", part.GetValue);
        }

        Assert.True(set > 50, $"{set} options");

        void Check(Type type, string prefix, Func<GossipOptions, object?> part)
        {
            foreach (var property in type.GetProperties().Where(property => Sample(property) is not null))
            {
                var (key, written, expected) = Sample(property)!.Value;
                var value = property.GetValue(part(Read(($"{prefix}{property.Name}{key}", written))));
                Assert.True(
                    expected.Equals(value is IEnumerable<string> list ? Assert.Single(list) : value is IDictionary<string, string> map ? map["k"] : value),
                    $"{prefix}{property.Name} is {value}, and not {expected}.");
                set++;
            }
        }
    }

    [Theory]
    [InlineData("Seeds", "127.0.0.1:1,127.0.0.1:2", "127.0.0.1:1|127.0.0.1:2")]
    [InlineData("Seeds", " \"127.0.0.1:1 127.0.0.1:2\" ", "127.0.0.1:1|127.0.0.1:2")]
    [InlineData("Seeds:0", "127.0.0.1:1; 127.0.0.1:2", "127.0.0.1:1|127.0.0.1:2")]
    [InlineData("Tags", "web, big worker", "web|big worker")]
    [InlineData("Tags:0", "'web'", "web")]
    [InlineData("AllowedNetworks", "10.0.0.0/8,fd00::/8", "10.0.0.0/8|fd00::/8")]
    [InlineData("DnsServers", "10.0.0.2,", "10.0.0.2")]
    [InlineData("EncryptionKeys", "aes-256-gcm: " + Key + "\n," + Key, "aes-256-gcm: " + Key + "|" + Key)]
    public void List_option_accepts_one_value_with_commas(string key, string value, string entries)
    {
        var options = Read((key, value));
        Assert.Equal(entries.Split('|'), key.Split(':')[0] switch
        {
            "Seeds" => options.Seeds,
            "Tags" => options.Tags,
            "AllowedNetworks" => options.AllowedNetworks,
            "DnsServers" => options.DnsServers,
            _ => options.EncryptionKeys,
        });
    }

    [Fact]
    public void Seed_with_two_addresses_stays_one_entry() =>
        Assert.Equal(
            ["127.0.0.1:1 | wss://node-1.example/gossip", "127.0.0.1:2"],
            Read(("Seeds", "127.0.0.1:1 | wss://node-1.example/gossip, 127.0.0.1:2")).Seeds);

    [Theory]
    [InlineData("127.0.0.1:1,127.0.0.1:2")]
    [InlineData("127.0.0.1:1 127.0.0.1:2")]
    public void Seed_from_code_with_an_address_list_is_refused(string seed) =>
        Assert.Contains("several addresses", Assert.Single(GossipOptionsValidator.Check(new GossipOptions { Seeds = { seed } })), StringComparison.Ordinal);

    [Theory]
    [InlineData("10", 10)]
    [InlineData("10s", 10)]
    [InlineData("10 s", 10)]
    [InlineData("1.5m", 90)]
    [InlineData("2min", 120)]
    [InlineData("500ms", 0.5)]
    [InlineData("00:00:10", 10)]
    [InlineData("\"00:01:00\"", 60)]
    public void Duration_is_read_in_each_usual_notation(string written, double seconds) =>
        Assert.Equal(TimeSpan.FromSeconds(seconds), Read(("StopTimeout", written)).StopTimeout);

    [Theory]
    [InlineData("65536", 65_536)]
    [InlineData("+100", 100)]
    [InlineData("100B", 100)]
    [InlineData("64KiB", 65_536)]
    [InlineData("\"64 kib\"", 65_536)]
    [InlineData("1.5MiB", 1_572_864)]
    [InlineData("8Mi", 8_388_608)]
    [InlineData("4GiB", 4_294_967_296)]
    [InlineData("64kB", 64_000)]
    [InlineData("2GB", 2_000_000_000)]
    public void Size_is_read_in_each_usual_notation(string written, long bytes) =>
        Assert.Equal(bytes, Read(("Messaging:HandlerBytes", written)).Messaging.HandlerBytes);

    /// <summary>The manual says which options are sizes, so a new one is tested too.</summary>
    [Fact]
    public void Every_documented_size_takes_a_unit()
    {
        var (part, sizes) = ("", 0);
        foreach (var line in Wire.RepositoryFile.Read("docs", "reference", "configuration.md").Split('\n'))
        {
            part = line.StartsWith("## ", StringComparison.Ordinal) ? line[3..].Trim().Replace("Options", "", StringComparison.Ordinal) : part;
            var holder = typeof(GossipOptions).GetProperty(part);
            if (line.Split('`') is ["| ", var name, ..] && line.Contains("bytes", StringComparison.Ordinal)
                && (holder?.PropertyType ?? typeof(GossipOptions)).GetProperty(name) is { PropertyType.IsValueType: true } property)
            {
                var options = Read((holder is null ? name : $"{part}:{name}", "2KiB"));
                Assert.Equal("2048", $"{property.GetValue(holder?.GetValue(options) ?? options)}");
                sizes++;
            }
        }

        Assert.True(sizes >= 10, $"{sizes} sizes");
    }

    [Theory]
    [InlineData("wan")]
    [InlineData("2")]
    public void Choice_is_read_from_its_name_or_number(string written) => Assert.Equal(GossipProfile.Wan, Read(("Profile", written)).Profile);

    [Fact]
    public void Undefined_choice_from_code_is_refused()
    {
        var options = new GossipOptions { Client = true, Tls = new TlsOptions { PeerName = "node.example" } };
        options.Tls.RevocationMode = options.Web.RevocationMode = (System.Security.Cryptography.X509Certificates.X509RevocationMode)7;
        Assert.Equal(
            ["Tls.RevocationMode is 7: choose NoCheck, Online, Offline.", "Web.RevocationMode is 7: choose NoCheck, Online, Offline."],
            GossipOptionsValidator.Check(options));
    }

    [Theory]
    [InlineData("StopTimeout", "0:10", "10s")]
    [InlineData("StopTimeout", "soon", "10s")]
    [InlineData("StopTimeout", "NaN s", "10s")]
    [InlineData("StopTimeout", "-Infinity s", "10s")]
    [InlineData("StopTimeout", "", "remove the key")]
    [InlineData("TcpOnly", "maybe", "true or false")]
    [InlineData("MaxMembers", "1,000", "a whole number")]
    [InlineData("Profile", "Fast", "Lan, Local, Wan")]
    [InlineData("Profile", "Lan,Wan", "one of Lan, Local, Wan")]
    [InlineData("Profile", "3", "one of Lan, Local, Wan")]
    [InlineData("Table:Founding", "Seeds,Single", "one of")]
    [InlineData("Table:Founding", "-1", "one of")]
    [InlineData("Table:VersionFloor", "None, Clock", "one of")]
    [InlineData("Tls:RevocationMode", "NoCheck,Online", "one of")]
    [InlineData("Web:RevocationMode", "Online,Online", "one of")]
    [InlineData("MaxMembers", "1KiB", "a whole number")]
    [InlineData("MaxMetadataBytes", "64K", "64KiB")]
    [InlineData("MaxMetadataBytes", "KiB", "64KiB")]
    [InlineData("MaxMetadataBytes", "1.1KiB", "a whole number of bytes")]
    [InlineData("MaxMetadataBytes", "1,5KiB", "a whole number of bytes")]
    [InlineData("MaxMetadataBytes", "-1KiB", "a whole number of bytes")]
    [InlineData("MaxMetadataBytes", "4GiB", "up to 2147483647")]
    [InlineData("Messaging:HandlerBytes", "79228162514264337593543950335GiB", "up to 9223372036854775807")]
    [InlineData("Table", "Single", "write true")]
    [InlineData("Web", "false", "write true")]
    [InlineData("Metadata", "region=eu", "Gossip:Metadata:name")]
    [InlineData("EncryptionKeys:0", "", "set the variable")]
    [InlineData("EncryptionKeys", "," + Key, "has an empty entry")]
    [InlineData("EncryptionKeys", Key + ",", "has an empty entry")]
    [InlineData("Seeds", "127.0.0.1:1, ,127.0.0.1:2", "has an empty entry")]
    [InlineData("ClusterName:0", "shop", "takes one value")]
    public void Unreadable_value_is_refused_with_advice(string key, string value, string advice)
    {
        var error = Assert.Throws<OptionsValidationException>(() => Read((key, value)));
        Assert.Contains($"Gossip:{key}".TrimEnd(':', '0'), error.Message, StringComparison.Ordinal);
        Assert.Contains(advice, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void List_with_both_a_value_and_entries_is_refused() =>
        Assert.Contains(
            "remove the value or the entries",
            Assert.Throws<OptionsValidationException>(() => Read(("Seeds", "127.0.0.1:1"), ("Seeds:0", "127.0.0.1:2"))).Message,
            StringComparison.Ordinal);

    [Theory]
    [InlineData("yes", true)]
    [InlineData("ON", true)]
    [InlineData("1", true)]
    [InlineData(" True ", true)]
    [InlineData("no", false)]
    [InlineData("0", false)]
    public void Flag_is_read_from_each_usual_word(string written, bool expected) =>
        Assert.Equal(expected, Read(("SeedsMustResolve", written)).SeedsMustResolve);

    [Theory]
    [InlineData("""{ "Table": {}, "Tls": {} }""", true)]
    [InlineData("""{ "Table": true, "Tls": "yes" }""", true)]
    [InlineData("""{ "Table": false, "Tls": "no" }""", false)]
    [InlineData("""{ "Table": "", "Tls": "" }""", false)]
    [InlineData("{ }", false)]
    public void Table_and_Tls_sections_accept_an_empty_object_or_a_flag(string json, bool expected)
    {
        var options = Read(Json(json), null);
        Assert.Equal((expected, expected), (options.Table is not null, options.Tls is not null));
    }

    [Fact]
    public void Null_and_an_empty_list_leave_the_default()
    {
        var options = Read(Json("""{ "ServiceId": null, "StopTimeout": null, "Seeds": [], "Tags": null }"""), null);
        Assert.Equal(("", TimeSpan.FromSeconds(10)), (options.ServiceId, options.StopTimeout));
        Assert.Empty(options.Seeds);
        Assert.Empty(options.Tags);
    }

    [Fact]
    public void Names_lose_surrounding_blanks_and_quotes()
    {
        var options = Read(("ClusterName", "\"shop\""), ("ServiceId", " eu "), ("Web:Token", "a-token-out-of-a-file\n"), ("Tls:Password", "\"meant\"\r\n"));
        Assert.Equal(("shop", "eu", "a-token-out-of-a-file", "\"meant\""), (options.ClusterName, options.ServiceId, options.Web.Token, options.Tls!.Password));
    }

    [Theory]
    [InlineData("Seed:0", "Seeds")]
    [InlineData("encryptionKey", "EncryptionKeys")]
    [InlineData("AllowNetworks", "AllowedNetworks")]
    [InlineData("Allowed_Networks", "AllowedNetworks")]
    [InlineData("Table:AllowedNetworks", "AllowedNetworks")]
    [InlineData("Table:DataDirectoy", "Table:DataDirectory")]
    [InlineData("Table:DataDir", "Table:DataDirectory")]
    [InlineData("Table:Directory", "Table:DataDirectory")]
    [InlineData("DataDirectory", "Table:DataDirectory")]
    [InlineData("DataDirectroy", "Table:DataDirectory")]
    [InlineData("Tabel:DataDirectory", "Table:DataDirectory")]
    [InlineData("Storage:DataDirectory", "Table:DataDirectory")]
    [InlineData("Table_DataDirectory", "Table:DataDirectory")]
    [InlineData("Table:DeathVotes", "DeathVotes")]
    [InlineData("Tgas", "Tags")]
    [InlineData("Listener:Urls", "Listener:Url")]
    public void Mistyped_or_misplaced_key_fails_the_start(string key, string meant)
    {
        var error = Assert.Throws<OptionsValidationException>(() => Read((key, "a")));

        Assert.Contains($"is not an option. Did you mean Gossip:{meant}?", Assert.Single(error.Failures), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Dashboard:Password")]
    [InlineData("Dashboard:Token")]
    [InlineData("Backup:Address")]
    [InlineData("Backup:KeyFile")]
    [InlineData("Metrics:Tags")]
    [InlineData("Aws:Profile")]
    public void Common_word_in_a_section_of_the_user_only_warns(string key)
    {
        using var log = new LogLines();

        Read(Configuration((key, "1")), log);

        Assert.Equal(1, log.Count("is not an option, and has no effect"));
    }

    [Theory]
    [InlineData("Gossip_AllowedNetworks", "Gossip__AllowedNetworks")]
    [InlineData("Gossip_AllowedNetworks:0", "Gossip__AllowedNetworks__0")]
    [InlineData("GOSSIP_ALLOWED_NETWORKS_0", "Gossip__AllowedNetworks__0")]
    [InlineData("Gossip.Table.DataDirectory", "Gossip__Table__DataDirectory")]
    [InlineData("GOSSIP_SEEDS", null)]
    [InlineData("GOSSIP_SERVICE_HOST", null)]
    [InlineData("GOSSIP_PORT_11511_TCP", null)]
    public void Variable_that_is_an_option_but_for_its_separators_fails_the_start(string variable, string? meant)
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection([new(variable, "10.0.0.0/8")]).Build();

        var error = Record.Exception(() => Read(configuration, log: null));

        Assert.Equal(meant, error?.Message.Split("Did you mean ")[1].Split(',')[0]);
    }

    /// <summary>Such keys are of a later version, of the application, or of a silo that shares the configuration.</summary>
    [Theory]
    [InlineData("AllowRestarts")]
    [InlineData("SeedsFileFormat")]
    [InlineData("Table:MaxVoters2026")]
    [InlineData("Quorum:Size")]
    [InlineData("Enabled")]
    [InlineData("Port")]
    [InlineData("GrainConnections")]
    [InlineData("_Seeds")]
    [InlineData("//DataDirectory")]
    [InlineData("#Table:DataDirectory")]
    public void Other_unknown_key_is_only_logged(string key)
    {
        var log = new LogLines();

        Read(Configuration((key, "a")), log);

        Assert.Equal(1, log.Count("is not an option, and has no effect"));
    }

    [Fact]
    public void Empty_list_of_networks_is_logged()
    {
        var log = new LogLines();

        Read(Configuration(("AllowedNetworks", "")), log);

        Assert.Equal(1, log.Count("Gossip:AllowedNetworks is empty, so it protects nothing"));
    }

    /// <summary>Only a shell replaces them, and no shell reads a configuration: the table would be lost with its container.</summary>
    [Theory]
    [InlineData("\"/var/lib/app/table\"", "quotation marks")]
    [InlineData("~/table", "'~'")]
    [InlineData("$HOME/table", "'$HOME'")]
    [InlineData("${HOME}/table", "'${HOME}'")]
    [InlineData("%APPDATA%\\table", "'%APPDATA%'")]
    public void Data_directory_with_shell_syntax_is_refused(string path, string sign) =>
        Assert.Contains(sign, Assert.Single(GossipOptionsValidator.Check(Read(("Table:DataDirectory", path)))), StringComparison.Ordinal);

    [Theory]
    [InlineData(16)]
    [InlineData(32)]
    public void Key_without_its_base64_padding_is_the_same_key(int size)
    {
        var key = Convert.ToBase64String([.. Enumerable.Range(0, size).Select(value => (byte)(value + 200))]);
        Assert.Equal(GossipKeys.Describe(key).Id, GossipKeys.Describe(key.TrimEnd('=')).Id);
    }

    [Fact]
    public void Listener_section_causes_no_warning()
    {
        var log = new LogLines();
        Read(Configuration(("Listener:Url", "http://127.0.0.1:1/gossip"), ("Tags:0", "web")), log);
        Assert.Equal(0, log.Count(""));
    }

    [Fact]
    public async Task Reload_reads_seeds_from_one_value()
    {
        var configuration = Configuration(("Seeds", "127.0.0.1:1"));
        var options = Read(configuration, null);
        configuration["Gossip:Seeds"] = "127.0.0.1:1, 127.0.0.1:2";
        Assert.Equal(["127.0.0.1:1", "127.0.0.1:2"], await Assert.Single(options.SeedProviders).GetSeedsAsync(TestContext.Current.CancellationToken));
    }

    private static (string Key, string Written, object Expected)? Sample(PropertyInfo property) => property.PropertyType switch
    {
        var type when type == typeof(string) => ("", "written", "written"),
        var type when type == typeof(bool) =>
            property.GetValue(Activator.CreateInstance(property.DeclaringType!)) is true ? ("", "false", false) : ("", "true", true),
        var type when type == typeof(int) || type == typeof(int?) => ("", "77", 77),
        var type when type == typeof(long) => ("", "77", 77L),
        var type when type == typeof(TimeSpan) => ("", "77s", TimeSpan.FromSeconds(77)),
        { IsEnum: true } type => ("", Enum.GetNames(type)[^1], Enum.GetValues(type).GetValue(Enum.GetNames(type).Length - 1)!),
        var type when type == typeof(IList<string>) => (":0", "written", "written"),
        var type when type == typeof(IDictionary<string, string>) => (":k", "written", "written"),
        _ => null,
    };

    private static IConfigurationRoot Configuration(params (string Key, string Value)[] settings) =>
        new ConfigurationBuilder()
            .AddInMemoryCollection(settings.ToDictionary(static item => "Gossip:" + item.Key, static item => (string?)item.Value))
            .Build();

    private static IConfigurationRoot Json(string section) =>
        new ConfigurationBuilder().AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes($$"""{ "Gossip": {{section}} }"""))).Build();

    private static GossipOptions Read(params (string Key, string Value)[] settings) => Read(Configuration(settings), null);

    /// <summary>The options as they are before they are checked.</summary>
    private static GossipOptions Read(IConfiguration configuration, ILoggerFactory? log)
    {
        var services = new ServiceCollection().AddSingleton(configuration);
        if (log is not null)
        {
            services.AddSingleton(log);
        }

        services.AddGossip();
        using var provider = services.BuildServiceProvider();
        var configure = provider.GetServices<IConfigureOptions<GossipOptions>>().ToList();
        configure.ForEach(static first => first.Configure(new GossipOptions())); // as a host does, to check them
        var options = new GossipOptions();
        configure.ForEach(one => one.Configure(options));
        return options;
    }
}
