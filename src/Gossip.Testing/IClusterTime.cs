namespace Gossip.Testing;

/// <summary>The clock of a test cluster, and what moves it.</summary>
internal interface IClusterTime : IAsyncDisposable
{
    TimeProvider Clock { get; }

    /// <summary>Moves the clock until a condition is true, or until a duration is over, which may be infinite. Returns whether the condition is true.</summary>
    Task<bool> RunAsync(TimeSpan maxDuration, Func<bool> until, CancellationToken cancellationToken);
}
