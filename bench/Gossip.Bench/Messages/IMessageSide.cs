using Gossip.Bench.Reports;

namespace Gossip.Bench.Messages;

/// <summary>A system that carries messages between this process and another.</summary>
internal interface IMessageSide : IAsyncDisposable
{
    Side Side { get; }

    /// <summary>The processor time of all processes of the system, with this one.</summary>
    TimeSpan ProcessorTime { get; }

    Task StartAsync(CancellationToken cancellationToken);

    /// <summary>
    /// Sends one message. Completes when another one can be sent. Several sends can run at the same time, and their messages arrive in the
    /// order of the calls.
    /// </summary>
    ValueTask SendAsync(byte[] content, CancellationToken cancellationToken);

    /// <summary>Completes when the other process has handled all sent messages. Returns how many it has handled since its start.</summary>
    Task<long> WhenHandledAsync(CancellationToken cancellationToken);

    /// <summary>Sends a request to the other process, which returns its content.</summary>
    Task RequestAsync(byte[] content, CancellationToken cancellationToken);
}
