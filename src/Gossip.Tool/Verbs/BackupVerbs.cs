using System.CommandLine;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Gossip.Tool;

/// <summary>The commands of <c>gossip store</c> that write, restore and check backups.</summary>
internal static class BackupVerbs
{
    private const string StandardStream = "-";

    public static Verb Export()
    {
        var file = FileArgument("output");
        var prefix = Prefix();
        return new Verb(
            "export",
            "Write a backup: one snapshot of the store.",
            RunAsync,
            "gossip store export shop.backup",
            "gossip store export reminders.backup --prefix orleans/reminders/")
        {
            file, prefix,
        };

        async Task<int> RunAsync(VerbContext call)
        {
            await using var output = call.Get(file) == StandardStream ? OpenStandard(call, call.Terminal.OpenBinaryOutput, "output") : null;
            var store = (await call.JoinForTableAsync()).Store;
            if (output is null)
            {
                var backup = await ExportToFileAsync(store, call.Get(file), call.Get(prefix) ?? "", call.Token);
                call.Output.Line(backup, Describe("exported", backup));
            }
            else
            {
                call.Output.Hint(Describe("exported", await ExportToOutputAsync(store, output, call.Get(prefix) ?? "", call.Token)));
            }

            return ExitCode.Success;
        }
    }

    public static Verb Import()
    {
        var file = FileArgument("input");
        var prefix = Prefix();
        var overwrite = new Option<bool>("--overwrite") { Description = "Replace keys that exist with another value. Default: import nothing in that case" };
        return new Verb(
            "import", "Check a backup, and then restore it.", RunAsync, "gossip store import shop.backup", "gossip store import shop.backup --overwrite")
        {
            file, prefix, overwrite,
        };

        async Task<int> RunAsync(VerbContext call)
        {
            await using var input = await OpenInputAsync(call, call.Get(file));
            var store = (await call.JoinForTableAsync()).Store;
            try
            {
                var backup = await store.ImportAsync(input, new() { Prefix = call.Get(prefix) ?? "", Overwrite = call.Get(overwrite) }, call.Token);
                call.Output.Line(backup, Describe("imported", backup));
                return ExitCode.Success;
            }
            catch (OperationCanceledException) when (call.Token.IsCancellationRequested)
            {
                throw new ToolException(
                    ExitCode.Interrupted, "The import was interrupted, so the store may hold only a part of the backup. Repeat the command to complete it.");
            }
        }
    }

    public static Verb Verify()
    {
        var file = FileArgument("input");
        return new Verb("verify", "Check that a backup is intact. This needs no cluster.", RunAsync, "gossip store verify shop.backup")
        {
            file,
        };

        async Task<int> RunAsync(VerbContext call)
        {
            await using var input = await OpenInputAsync(call, call.Get(file));
            var backup = await StoreBackup.VerifyAsync(input, call.Token);
            call.Output.Line(backup, Describe("verified", backup));
            return ExitCode.Success;
        }
    }

    private static Argument<string> FileArgument(string direction) => new("FILE") { Description = $"The backup, or - for standard {direction}" };

    private static Option<string> Prefix() => new("--prefix") { Description = "Only the keys that start with this prefix", HelpName = "PREFIX" };

    private static async Task<StoreBackup> ExportToFileAsync(GossipStore store, string path, string prefix, CancellationToken cancellationToken)
    {
        try
        {
            return await store.ExportToFileAsync(path, prefix, cancellationToken);
        }
        catch (Exception e) when (e is (IOException and not DirectoryNotFoundException) or UnauthorizedAccessException) // a missing directory has its advice
        {
            throw new ToolException(
                e is FileNotFoundException ? ExitCode.Usage : ExitCode.Failed,
                $"The backup cannot be written to '{Path.GetFullPath(path)}': {DescribeCause(e)}. Name a file in a writable folder with free space, "
                    + "or use standard output, as in `kubectl exec POD -- gossip store export - > FILE`.");
        }
    }

    private static async Task<StoreBackup> ExportToOutputAsync(GossipStore store, Stream output, string prefix, CancellationToken cancellationToken)
    {
        try
        {
            return await store.ExportAsync(output, prefix, cancellationToken);
        }
        catch (IOException e)
        {
            throw new ToolException(
                ExitCode.Failed, $"The backup is incomplete. {e.Message} Check the disk or the program that receives it, and export again.");
        }
    }

    /// <summary>The exception's own message names the export's temporary file, which the user does not know.</summary>
    private static string DescribeCause(Exception error) => error switch
    {
        UnauthorizedAccessException => "Permission denied",
        PathTooLongException => "File name too long",
        FileNotFoundException => "The folder accepts no files",
        { HResult: > 0 } => Marshal.GetPInvokeErrorMessage(error.HResult), // errno, on Unix
        _ => error.Message.TrimEnd('.'),
    };

    private static async Task<Stream> OpenInputAsync(VerbContext call, string path)
    {
        if (path == StandardStream)
        {
            var input = OpenStandard(call, call.Terminal.OpenBinaryInput, "input");
            return await StandardInput.OpenUnlessEmptyAsync(input, call.Token)
                ?? throw new ToolException(ExitCode.Failed, StandardInput.DescribeEmpty("backup"));
        }

        var file = File.OpenRead(path);
        if (file is { CanSeek: true, Length: 0 })
        {
            await file.DisposeAsync();
            throw new ToolException(
                ExitCode.Failed, $"The file '{path}' is empty. The export or the copy that created it may have failed. Use another backup, or export again.");
        }

        return file;
    }

    private static Stream OpenStandard(VerbContext call, Func<Stream>? open, string direction) =>
        call.Invocation.Shell is not null ? throw new ToolException(ExitCode.Usage, $"The shell uses standard {direction} itself. Name a file.")
        : open?.Invoke() ?? throw new ToolException(
            ExitCode.Usage,
            $"Standard {direction} is a terminal, and a backup is binary. Name a file, or use a pipe. With `kubectl exec` or `docker exec`, omit -t.");

    private static string Describe(string action, StoreBackup backup) => string.Create(
        CultureInfo.InvariantCulture,
        $"{action} {backup.Count} {(backup.Count == 1 ? "entry" : "entries")} ({backup.Size} bytes) of version {backup.Version}, from {backup.Time:u}");
}
