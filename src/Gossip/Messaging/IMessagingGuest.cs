namespace Gossip.Messaging;

/// <summary>A feature that is built on messages and runs handlers of its own, so that it has to stop in step with messaging.</summary>
internal interface IMessagingGuest
{
    /// <summary>Sends the feature's last requests, while the node still accepts messages.</summary>
    Task WithdrawAsync(CancellationToken deadline);

    /// <summary>Excludes a running handler from <see cref="WhenIdle"/>, because it is the one that stops the node.</summary>
    void Exclude(HandlerSlot slot);

    /// <summary>Completes when none of the feature's handlers is running or waiting.</summary>
    Task WhenIdle();

    /// <summary>Refuses what has not begun.</summary>
    void Close();
}
