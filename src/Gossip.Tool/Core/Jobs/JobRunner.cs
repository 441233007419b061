using System.CommandLine;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Gossip.Tool;

/// <summary>Runs the commands of a verb. A command that must end gets a signal, then time to clean up, and is then killed.</summary>
/// <param name="interrupts">The signals that the tool receives, which the commands get too.</param>
/// <param name="grace">The value of <see cref="GraceOption"/>.</param>
/// <param name="ending">Cancelled when the verb ends.</param>
internal sealed class JobRunner(CtrlCHandler interrupts, TimeSpan? grace, CancellationToken ending)
{
    /// <summary>The environment variable that passes the lock's fencing token to the command.</summary>
    public const string TokenVariable = "GOSSIP_LOCK_TOKEN";

    private static readonly TimeSpan DefaultGrace = TimeSpan.FromSeconds(10);

    /// <summary>How often a job that cleans up is looked at. No event tells that a process group is empty.</summary>
    private static readonly TimeSpan PollPeriod = TimeSpan.FromMilliseconds(50);

    private int _running;

    public static Option<TimeSpan?> GraceOption() =>
        CommonOptions.DurationOrZero("--grace", "How long a command may clean up after a signal, before it is killed. Default: 10s");

    /// <summary>Runs a program in the tool's terminal while a lock is held. The program is killed at once if the lock is lost.</summary>
    /// <param name="held">The lock.</param>
    /// <param name="command">The program and its arguments.</param>
    /// <param name="stop">Asks the program to end.</param>
    /// <returns>The exit code of the program, or null if the lock was lost.</returns>
    public async Task<int?> RunAsync(GossipLock held, IReadOnlyList<string> command, CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        if (!held.IsHeld)
        {
            return null;
        }

        Dictionary<string, string> variables = new(StringComparer.Ordinal) { [TokenVariable] = held.Token.ToString(CultureInfo.InvariantCulture) };
        using var job = Job.Start(command, variables, () => held.IsHeld);

        // Another node can get the lock a tenth of the lease time after this callback, so the program gets no time to clean up.
        await using var killing = held.Lost.Register(job.Kill);
        var exitCode = await SuperviseAsync(job, job.Exit, stop);
        return held.IsHeld ? exitCode : null;
    }

    /// <summary>
    /// Runs a command line in the system shell, and passes <paramref name="input"/> on standard input. Text received from other nodes is never put on the
    /// command line, where it could inject commands.
    /// </summary>
    /// <returns>The exit code and the standard output.</returns>
    /// <exception cref="ToolException">The output was too long, so the command was killed.</exception>
    public async Task<(int ExitCode, byte[] Output)> RunShellAsync(
        string line, ReadOnlyMemory<byte> input, IReadOnlyDictionary<string, string> variables, CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _running);
        try
        {
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, ending);
            ending.ThrowIfCancellationRequested();
            stop.Token.ThrowIfCancellationRequested();
            using var job = Job.StartShell(line, variables);
            var reading = ReadAsync(job);
            _ = WriteAsync(job.Input!, input);
            var exitCode = await SuperviseAsync(job, reading, stop.Token);
            return (exitCode, await reading.WaitAsync(DefaultGrace, TimeProvider.System, CancellationToken.None)); // a daemon may hold the pipe open
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    /// <summary>Waits until no call of <see cref="RunShellAsync"/> is running.</summary>
    public async Task WaitUntilIdleAsync()
    {
        while (Volatile.Read(ref _running) > 0)
        {
            await Task.Delay(PollPeriod, TimeProvider.System, CancellationToken.None);
        }
    }

    /// <summary>Waits for the end of a job, and returns its exit code. Processes are left running only after exit code 0.</summary>
    /// <param name="job">The job.</param>
    /// <param name="finished">What to wait for after exit code 0.</param>
    /// <param name="stop">Asks the job to end.</param>
    public async Task<int> SuperviseAsync(Job job, Task finished, CancellationToken stop)
    {
        try
        {
            return await WaitForEndAsync(job, finished, stop);
        }
        catch
        {
            job.Kill(); // disposal would let it run on without the lock
            throw;
        }
    }

    private static async Task<byte[]> ReadAsync(Job job)
    {
        try
        {
            return await BoundedInputReader.OfCommandOutput.ReadAsync(job.Output!, CancellationToken.None);
        }
        catch (ToolException)
        {
            job.Kill(); // it would wait for ever to write the rest
            throw;
        }
    }

    private static async Task WriteAsync(Stream input, ReadOnlyMemory<byte> bytes)
    {
        try
        {
            await using (input)
            {
                await input.WriteAsync(bytes, CancellationToken.None);
            }
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException or OperationCanceledException)
        {
            // The command does not read all its input.
        }
    }

    private async Task<int> WaitForEndAsync(Job job, Task finished, CancellationToken stop)
    {
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var signals = interrupts.Listen(signal =>
        {
            asked.TrySetResult();
            job.Signal(signal);
        });
        await using var stopping = stop.Register(AskOnce);
        await Task.WhenAny(job.Exit, asked.Task);
        if (!asked.Task.IsCompleted && await job.Exit == 0)
        {
            await Task.WhenAny(finished, asked.Task);
            if (!asked.Task.IsCompleted)
            {
                return 0; // a command that succeeds may leave a service running
            }
        }

        // A shell often ends at once while its child still cleans up, so the whole job counts.
        AskOnce();
        var start = TimeProvider.System.GetTimestamp();
        while (job.IsRunning && TimeProvider.System.GetElapsedTime(start) < (grace ?? DefaultGrace))
        {
            await Task.Delay(PollPeriod, TimeProvider.System, CancellationToken.None);
        }

        job.Kill();
        return await job.Exit;

        void AskOnce()
        {
            if (asked.TrySetResult())
            {
                job.Signal(ending.IsCancellationRequested ? interrupts.LastSignal : PosixSignal.SIGTERM); // it may have come during the start
            }
        }
    }
}
