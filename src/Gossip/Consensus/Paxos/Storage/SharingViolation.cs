using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Handles files that another process has open. On Windows, a process such as a virus scanner can briefly prevent opening or replacing a file. Other
/// systems have no such errors.
/// </summary>
internal static class SharingViolation
{
    /// <summary>
    /// The Windows error codes for a file in use: ERROR_ACCESS_DENIED (the file to replace is open), ERROR_SHARING_VIOLATION, ERROR_LOCK_VIOLATION,
    /// ERROR_DELETE_PENDING and ERROR_USER_MAPPED_FILE. Some of the numbers mean something else on other systems.
    /// </summary>
    private static readonly int[] Errors = [.. new[] { 5, 32, 33, 303, 1224 }.Select(code => unchecked((int)0x80070000) | code)];

    private static readonly TimeSpan RetryTimeout = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>Whether an error was caused by another process that has the file open.</summary>
    public static bool IsCauseOf(Exception error) => Errors.Contains((error.InnerException ?? error).HResult);

    /// <summary>Retries an operation for up to three seconds while another process uses the file.</summary>
    public static async Task<T> RetryAsync<T>(Func<T> open, TimeProvider time, CancellationToken cancellationToken, bool? isWindows = null)
    {
        var stopwatch = ValueStopwatch.StartNew(time);
        while (true)
        {
            try
            {
                return open();
            }
            catch (TableStoreException e) when ((isWindows ?? OperatingSystem.IsWindows()) && IsCauseOf(e) && stopwatch.Elapsed < RetryTimeout)
            {
                await Task.Delay(RetryDelay, time, cancellationToken).ConfigureAwait(false);
            }
        }
    }
}
