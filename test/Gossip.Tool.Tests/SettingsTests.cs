using System.Text;
using Microsoft.Extensions.Configuration;
using Xunit;

namespace Gossip.Tool.Tests;

/// <summary>Mistakes in files, the environment and <c>--option</c>. No node starts.</summary>
[Real]
public sealed class SettingsTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData("members", "Profil=Wan", "'Profil' is not an option. Did you mean Profile?")]
    [InlineData("doctor", "Table.Votess=false", "'Table.Votess' is not an option. Did you mean Table.Votes?")]
    [InlineData("keys generate", "DataDirectory=data", "Did you mean Table.DataDirectory?")]
    [InlineData("store verify absent.backup", "Table__Zone=a", "Did you mean Table.Zone?")]
    [InlineData("completion bash", "Xyzzyxyzzy=1", "docs/reference/configuration.md lists the options")]
    [InlineData("keys generate", "Profile", "use NAME=VALUE")]
    public async Task Unknown_option_is_refused_by_any_verb(string verb, string option, string error)
    {
        var result = await new ToolRun([.. verb.Split(' '), "--option", "Metadata.any=1", "--option", option]).EndAsync();

        Assert.Equal((ExitCode.Usage, ""), (result.ExitCode, result.Output));
        Assert.Contains(error, result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Aes256Gcm,ChaCha20Poly1305")]
    [InlineData("7")]
    public async Task Cipher_must_be_one_defined_choice(string cipher)
    {
        var result = await new ToolRun(["keys", "generate", "--cipher", cipher]).EndAsync();

        Assert.Equal((ExitCode.Usage, ""), (result.ExitCode, result.Output));
        Assert.Contains("use one of Aes256Gcm, ChaCha20Poly1305", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Misspelled_keys_of_a_file_are_named_before_invalid_values()
    {
        await File.WriteAllTextAsync(_file, """
            {
              "Gossip": {
                "//": "a comment", "Seedz": [ "a" ], "MaxMembers": "x", "MaxMetadataBytes": "64KiB",
                "Listener": { "Url": "a" }, "Zone": "a", "DeathVotes": "None"
              },
              "Orleans": { "Clustering": { "ProviderType": "Gossip", "DeathVotes": "None", "DeathVote": true, "Table": { "Votess": true } } },
              "Gosip": { "Profile": "Wan" },
              "Gossips": { "OfTheApplication": 1 }
            }
            """, TestContext.Current.CancellationToken);
        var name = Path.GetFileName(_file);

        var result = await new ToolRun(["doctor", "--config", _file]).EndAsync();

        Assert.Equal(ExitCode.Usage, result.ExitCode);
        Assert.Equal(
            [
                $"Gossip:Seedz in {name} is not an option, and has no effect. Did you mean Gossip:Seeds?",
                $"Gossip:Zone in {name} is not an option, and has no effect. Did you mean Gossip:Table:Zone?",
                $"Orleans:Clustering:Table:Votess in {name} is not an option, and has no effect. Did you mean Orleans:Clustering:Table:Votes?",
                $"Orleans:Clustering:DeathVote in {name} is not an option, and has no effect. Did you mean Orleans:Clustering:DeathVotes?",
                $"The section Gosip in {name} has no effect. Did you mean Gossip?",
                "Gossip:MaxMembers is 'x': write a whole number, such as 1400, or remove the key.",
            ],
            result.Output.Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries).Select(static line => line["PROBLEM  options: ".Length..]));
    }

    [Fact]
    public void Misspelled_variables_are_named()
    {
        var prefix = $"{Guid.NewGuid():N}_"; // hides the variables from other tests
        string[] variables = ["Gossip__ClusterNam", "Gossip_Profile", "GOSSIP_SEEDS", "GOSSIP_LOCK_TOKEN", "Orleans__Clustering__EncryptionKey__0"];
        Array.ForEach(variables, variable => Environment.SetEnvironmentVariable(prefix + variable, "1"));
        var application = new ConfigurationBuilder().AddEnvironmentVariables(prefix).Build();
        Array.ForEach(variables, variable => Environment.SetEnvironmentVariable(prefix + variable, null));

        Assert.Equal(
            [
                "Gossip__ClusterNam in the environment is not an option, and has no effect. Did you mean Gossip:ClusterName?",
                "Orleans__Clustering__EncryptionKey in the environment is not an option, and has no effect. Did you mean Orleans:Clustering:EncryptionKeys?",
                "Gossip_Profile in the environment is not an option, and has no effect. Did you mean Gossip__Profile, with double underscores?",
            ],
            SpellingCheck.Run(application).Select(static finding => finding.Text));
    }

    [Theory]
    [InlineData("{\n \"Gossip\": {\n  \"Profile\": \"Wan\"\n  \"TcpOnly\": true }\n}", 4, "is invalid after a value")]
    [InlineData("{\r\n // comment\r\n \"a\": test,\r\n \"Key\": \"secret\" }", 3, "quotation marks")]
    [InlineData("{\n \"Gossip\": { \"Seeds\": [ \"a\" ] },\n \"gossip:seeds:0\": \"b\"\n}", 3, "gossip:seeds:0 is set twice")]
    [InlineData("\n[ 1 ]", 2, "one object")]
    [InlineData("{ }\n}", 2, "after a single JSON value")]
    [InlineData("", 1, "JSON")]
    public async Task Syntax_error_gives_the_file_and_its_line(string json, int line, string problem)
    {
        await File.WriteAllTextAsync(_file, json, Encoding.Unicode, TestContext.Current.CancellationToken);

        var members = await new ToolRun(["members", "--config", _file]).EndAsync();
        var doctor = await new ToolRun(["doctor", "--config", _file]).EndAsync();

        Assert.Equal((ExitCode.Usage, ExitCode.Usage), (members.ExitCode, doctor.ExitCode));
        Assert.StartsWith($"Line {line} of '{_file}': ", members.Error, StringComparison.Ordinal);
        Assert.Contains(problem, members.Error, StringComparison.Ordinal);
        Assert.DoesNotMatch("secret|LineNumber", members.Error);
        Assert.Equal($"PROBLEM  options: {members.Error}", doctor.Output);
    }
}
