namespace Gossip.Hosting;

/// <summary>Tells the node when its host has run out of time for its stop. A silo's node does not get the host's token.</summary>
internal sealed class HostShutdown
{
    /// <summary>The token of the host's stop, from the moment that the stop begins.</summary>
    public CancellationToken Token { get; set; }

    public bool HasTimedOut() => Token.IsCancellationRequested;
}
