namespace Gossip.Security;

/// <summary>
/// Limits a node to sending 32 refusals per second. A refusal is the reply to a frame that could not be decrypted. Any host can send such frames, and must
/// not be able to trigger unlimited replies.
/// </summary>
internal sealed class RefusalBudget(TimeProvider time)
{
    private const int MaxPerPeriod = 32;
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private long _periodStart = time.GetTimestamp();
    private int _attemptCount;

    public bool TryAcquire()
    {
        lock (_gate)
        {
            if (time.GetElapsedTime(_periodStart) >= Period)
            {
                _periodStart = time.GetTimestamp();
                _attemptCount = 0;
            }

            return _attemptCount++ < MaxPerPeriod;
        }
    }
}
