using System.CommandLine;
using System.Text.Json;
using Gossip.Primitives;
using Microsoft.Extensions.Options;

namespace Gossip.Tool;

/// <summary>A command of the tool.</summary>
internal sealed class Verb : Command
{
    /// <summary>Creates a command that only groups subcommands.</summary>
    public Verb(string name, string description)
        : base(name, description)
    {
    }

    /// <summary>Creates a command.</summary>
    /// <param name="name">The name.</param>
    /// <param name="description">A one-line description for the help.</param>
    /// <param name="run">Runs the command, and returns the exit code.</param>
    /// <param name="examples">Complete command lines for the help.</param>
    public Verb(string name, string description, Func<VerbContext, Task<int>> run, params IReadOnlyList<string> examples)
        : base(name, description)
    {
        Examples = examples;
        SetAction((parsed, cancellationToken) => RunAsync(parsed, run, cancellationToken));
    }

    /// <summary>Complete command lines for the help. Tests parse them.</summary>
    public IReadOnlyList<string> Examples { get; } = [];

    private static async Task<int> RunAsync(ParseResult parsed, Func<VerbContext, Task<int>> run, CancellationToken cancellationToken)
    {
        var invocation = (ToolInvocation)parsed.InvocationConfiguration;
        var timeout = parsed.GetValue(CommonOptions.Timeout);
        await using var ownNodes = invocation.Shell?.Nodes.CreateForShellCommand(timeout)
            ?? new NodeProvider(invocation.Settings, parsed, parsed.GetValue(CommonOptions.Verbose) ? invocation.Terminal.Error : null, timeout);
        await using var call = new VerbContext(parsed, invocation, ownNodes, cancellationToken);
        try
        {
            return await run(call);
        }
        catch (OperationCanceledException) when (call.Token.IsCancellationRequested)
        {
            return call.RunsUntilCancelled ? ExitCode.Success : ExitCode.Interrupted;
        }
        catch (ReaderGoneException) when (call.RunsUntilCancelled)
        {
            return ExitCode.Success;
        }
        catch (Exception e) when (DescribeError(e) is { } known)
        {
            foreach (var line in known.Lines)
            {
                await invocation.Terminal.Error.WriteLineAsync(UntrustedText.Clean(line, int.MaxValue), CancellationToken.None);
            }

            return known.ExitCode;
        }
    }

    /// <summary>Gets the exit code and message for an expected error. Returns null for any other exception, which indicates a bug in the tool.</summary>
    private static (int ExitCode, IEnumerable<string> Lines)? DescribeError(Exception error) => error switch
    {
        ToolException problem => (problem.ExitCode, [problem.Message]),
        OptionsValidationException invalid => (ExitCode.Usage, invalid.Failures),
        GossipOptionsException invalid => (ExitCode.Usage, invalid.Failures),
        GossipAddressException or TagExpressionException or TopicException or FormatException or ArgumentException or JsonException
            or InvalidDataException or FileNotFoundException => (ExitCode.Usage, [error.Message]),
        SeedUnresolvableException or TableUnavailableException or CoordinationUnavailableException or GossipBindException =>
            (ExitCode.Unavailable, [error.Message]),
        GossipException or InvalidOperationException or IOException or UnauthorizedAccessException or TimeoutException => (ExitCode.Failed, [error.Message]),
        _ => null,
    };
}
