using System.CommandLine;
using System.Globalization;

namespace Gossip.Tool;

/// <summary>Prints the messages that a verb receives. A message counts as handled only when it was written.</summary>
internal sealed class MessagePrinter(VerbContext call, PrintOptions options)
{
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly int? _limit = call.Get(options.Count);
    private long _printed;

    /// <summary>Whether the count is reached or the output has failed. All further messages fail.</summary>
    public bool IsDone => _done.Task.IsCompleted;

    /// <summary>Prints a message, or throws.</summary>
    public void Print(MessageContext context)
    {
        lock (_gate)
        {
            if (IsDone)
            {
                throw new InvalidOperationException("the tool accepts no more messages");
            }

            try
            {
                PrintedMessage.Print(call, context, call.Get(options.Raw) || (_limit == 1 && call.Output.IsBinary));
            }
            catch (IOException e)
            {
                _done.SetException(e);
                throw;
            }

            if (++_printed == _limit)
            {
                _done.SetResult();
            }
        }
    }

    /// <summary>Waits until the verb ends, and returns its exit code.</summary>
    public async Task<int> WaitAsync()
    {
        try
        {
            await _done.Task.WaitAsync(call.RunUntilCancelled());
            return ExitCode.Success;
        }
        catch (OperationCanceledException) when (_limit is not null && !call.Terminal.IsReaderGone())
        {
            return IsDone ? ExitCode.Success : ExitCode.Interrupted;
        }
    }
}

/// <summary>The options of a <see cref="MessagePrinter"/>.</summary>
internal sealed class PrintOptions
{
    public PrintOptions() => Count.Validators.Add(static result =>
    {
        if (result.Tokens is [.., var token] && int.TryParse(token.Value, CultureInfo.InvariantCulture, out var count) && count < 1)
        {
            result.AddError("--count must be at least 1.");
        }
    });

    public Option<int?> Count { get; } = new("--count") { Description = "Exit after this many messages", HelpName = "COUNT" };

    public Option<bool> Raw { get; } = RawOption();

    public static Option<bool> RawOption() => new("--raw") { Description = "Print only the content: no sender, and in a file or pipe no line end" };
}
