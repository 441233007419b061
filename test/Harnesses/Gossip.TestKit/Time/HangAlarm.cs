namespace Gossip.Tests;

/// <summary>Ends the process if a test in virtual time does not end. It may have blocked the only thread, so that nothing else could report it.</summary>
internal sealed class HangAlarm : IDisposable
{
    /// <summary>It only keeps a run from hanging. At a low priority, a test of seconds can take minutes.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    private readonly TaskCompletionSource _ended = new();

    public HangAlarm(string test, TimeProvider clock) => new Thread(() => Watch(test, clock)) { IsBackground = true }.Start();

    public void Dispose() => _ended.TrySetResult();

    private void Watch(string test, TimeProvider clock)
    {
        if (!_ended.Task.Wait(Patience))
        {
            Console.Error.WriteLine(
                $"{test} has not ended in {Patience}, and its clock is at {clock.GetElapsedTime(0)}. A clock that stands shows a blocked thread, or a loop "
                + "without a pause. If the test needs threads, sockets or a real clock, mark it [Real].");
            Environment.Exit(1);
        }
    }
}
