using System.Security.Cryptography;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tool.Tests;

[Real]
public sealed class BackupTests(ToolCluster cluster) : IClassFixture<ToolCluster>, IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gossip-tool-backup-");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Delete(recursive: true);

    [Fact]
    public async Task File_is_exported_verified_and_imported()
    {
        var (path, store) = (Path.Combine(_folder.FullName, "store.backup"), cluster.First.Store);
        await store.CommitAsync(static changes => changes.Set("file/a", "old").Set("file/b", "old").Set("other", "old"), Token);

        Assert.Equal(2, (await cluster.ReadAsync("store", "export", path, "--prefix", "file/")).GetProperty("count").GetInt32());
        Assert.StartsWith("verified 2 entries", (await new ToolRun(["store", "verify", path]).EndAsync()).Output, StringComparison.Ordinal);
        await store.CommitAsync(static changes => changes.Set("file/a", "new").Set("file/b", "new"), Token);
        var refused = await cluster.RunAsync("store", "import", path);
        await cluster.ReadAsync("store", "import", path, "--overwrite", "--prefix", "file/a");

        Assert.Equal(ExitCode.Failed, refused.ExitCode);
        Assert.Contains("--overwrite", refused.Error, StringComparison.Ordinal);
        Assert.Equal(["old", "new"], (await store.ListAsync("file/", Token)).Select(static entry => entry.ReadText()));
    }

    [Fact]
    public async Task Pipe_carries_only_the_bytes_of_the_backup()
    {
        byte[] value = [.. Enumerable.Range(0, 256).Select(static number => (byte)number)];
        await cluster.First.Store.SetAsync("pipe", value, Token);
        using var pipe = new MemoryStream();

        var exported = await RunAsync(pipe, "export", "-", "--prefix", "pipe", "--json");
        await cluster.First.Store.DeleteAsync("pipe", Token);
        var cut = await RunAsync(new MemoryStream(pipe.ToArray()[..^1]), "verify", "-");
        var imported = await RunAsync(new MemoryStream(pipe.ToArray()), "import", "-");

        Assert.Equal((ExitCode.Success, "", ExitCode.Failed, ExitCode.Success), (exported.ExitCode, exported.Output, cut.ExitCode, imported.ExitCode));
        Assert.Equal(value, await cluster.First.Store.GetAsync<byte[]>("pipe", Token));
    }

    /// <summary>A file stands in for the read-only folder, because permissions do not bind root.</summary>
    [Fact]
    public async Task Import_of_a_pipe_needs_no_temporary_folder()
    {
        var store = cluster.First.Store;
        var value = RandomNumberGenerator.GetBytes(60_000);
        var keys = Enumerable.Range(0, 10).Select(static number => $"pod/{number}").ToList();
        await Task.WhenAll(keys.Select(key => store.SetAsync(key, value, Token)));
        using var backup = new MemoryStream();
        await store.ExportAsync(backup, "pod/", Token);
        await Task.WhenAll(keys.Select(key => store.DeleteAsync(key, Token)));
        var notFolder = Path.Combine(_folder.FullName, "tmp");
        await File.WriteAllTextAsync(notFolder, "", Token);

        Assert.Contains("truncated", await ImportAsync(backup.ToArray()[..^1], ExitCode.Failed), StringComparison.Ordinal);
        Assert.Empty(await store.ListAsync("pod/", Token));

        await ImportAsync(backup.ToArray(), ExitCode.Success);
        Assert.Equal(keys.Select(_ => value), (await store.ListAsync("pod/", Token)).Select(static entry => entry.Read<byte[]>()));

        async Task<string> ImportAsync(byte[] input, int exitCode)
        {
            using var tool = cluster.StartProcess([("TMPDIR", notFolder), ("TMP", notFolder)], "store", "import", "-");
            await tool.Input.WriteAsync(input, Token).AsTask().InTime();
            tool.Input.Close();
            var error = await tool.Error.ReadToEndAsync(Token).InTime();
            Assert.True(await tool.EndAsync() == exitCode, error);
            return error;
        }
    }

    /// <summary>The backup is larger than a pipe's buffer, so a write fails whenever the reader ends.</summary>
    [Fact]
    public async Task Export_fails_when_the_reader_of_its_pipe_ends()
    {
        for (var i = 0; i < 20; i++)
        {
            await cluster.First.Store.SetAsync($"large/{i}", new byte[60_000], Token);
        }

        using var tool = cluster.StartProcess("store", "export", "-");
        var start = new byte[8];
        await tool.Output.BaseStream.ReadExactlyAsync(start, Token).AsTask().InTime();
        tool.Output.Close();

        Assert.Equal("GOSSIPBK"u8.ToArray(), start);
        Assert.Equal(ExitCode.Failed, await tool.EndAsync());
        Assert.StartsWith("The backup is incomplete.", await tool.Error.ReadToEndAsync(Token), StringComparison.Ordinal);
    }

    /// <summary>The name leaves no room for the suffix of the temporary file. Unlike a permission, that also stops root.</summary>
    [Fact]
    public async Task Export_that_cannot_write_names_the_backup_and_a_remedy()
    {
        var path = Path.Combine(_folder.FullName, new string('a', 250));

        var result = await cluster.RunAsync("store", "export", path);

        Assert.Equal(ExitCode.Failed, result.ExitCode);
        Assert.StartsWith($"The backup cannot be written to '{path}': ", result.Error, StringComparison.Ordinal);
        Assert.Contains("gossip store export - > FILE", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("export")]
    [InlineData("import")]
    [InlineData("verify")]
    public async Task Terminal_is_refused(string verb)
    {
        var result = await RunAsync(pipe: null, verb, "-");

        Assert.Equal((ExitCode.Usage, ""), (result.ExitCode, result.Output));
        Assert.Contains("is a terminal", result.Error, StringComparison.Ordinal);
        Assert.Contains("omit -t", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("import")]
    [InlineData("verify")]
    public async Task Empty_standard_input_is_named_with_the_missing_switch(string verb)
    {
        var result = await RunAsync(new MemoryStream(), verb, "-");

        Assert.Equal(ExitCode.Failed, result.ExitCode);
        Assert.StartsWith("Standard input is empty", result.Error, StringComparison.Ordinal);
        Assert.Contains("`kubectl exec -i` or `docker exec -i`", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("import")]
    [InlineData("verify")]
    public async Task Empty_file_is_named(string verb)
    {
        var path = Path.Combine(_folder.FullName, "store.backup");
        await File.WriteAllTextAsync(path, "", Token);

        var result = await RunAsync(pipe: null, verb, path);

        Assert.Equal(ExitCode.Failed, result.ExitCode);
        Assert.StartsWith($"The file '{path}' is empty.", result.Error, StringComparison.Ordinal);
    }

    private Task<ToolResult> RunAsync(Stream? pipe, params string[] arguments) => new ToolRun(["store", .. cluster.Place, .. arguments], pipe: pipe).EndAsync();
}
