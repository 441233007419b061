namespace Gossip;

/// <content>The tags and metadata of the node.</content>
public sealed partial class GossipNode
{
    /// <summary>Changes the node's own tags and metadata atomically. Only the changes are sent to other nodes.</summary>
    /// <param name="change">A delegate that specifies the changes.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the change.</param>
    /// <returns>A task that completes when <see cref="View"/> contains the change. Other nodes receive it soon after.</returns>
    /// <exception cref="MetadataLimitException">The change would exceed a limit. Nothing was changed.</exception>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    public Task UpdateAsync(Action<NodeUpdate> change, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(change);
        var update = new NodeUpdate();
        change(update);
        return _context.GetRunningRuntime(nameof(UpdateAsync)).ChangeFactsAsync(update.Changes, cancellationToken);
    }

    /// <summary>Sets one of the node's own metadata values.</summary>
    /// <inheritdoc cref="UpdateAsync(Action{NodeUpdate}, CancellationToken)" path="/exception"/>
    /// <param name="key">The key: 1 to 256 bytes, case-sensitive.</param>
    /// <param name="value">The value.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the change.</param>
    /// <returns>A task that completes when <see cref="View"/> contains the change.</returns>
    public Task SetMetadataAsync(string key, MetadataValue value, CancellationToken cancellationToken = default) =>
        UpdateAsync(update => update.Set(key, value), cancellationToken);

    /// <summary>Deletes one of the node's own metadata values.</summary>
    /// <inheritdoc cref="UpdateAsync(Action{NodeUpdate}, CancellationToken)" path="/exception"/>
    /// <param name="key">The key.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the change.</param>
    /// <returns>A task that completes when <see cref="View"/> contains the change.</returns>
    public Task DeleteMetadataAsync(string key, CancellationToken cancellationToken = default) =>
        UpdateAsync(update => update.Delete(key), cancellationToken);

    /// <summary>Adds a tag to the node.</summary>
    /// <inheritdoc cref="UpdateAsync(Action{NodeUpdate}, CancellationToken)" path="/exception"/>
    /// <param name="tag">The tag: 1 to 256 bytes, case-sensitive.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the change.</param>
    /// <returns>A task that completes when <see cref="View"/> contains the change.</returns>
    public Task AddTagAsync(string tag, CancellationToken cancellationToken = default) =>
        UpdateAsync(update => update.AddTag(tag), cancellationToken);

    /// <summary>Removes a tag from the node.</summary>
    /// <inheritdoc cref="UpdateAsync(Action{NodeUpdate}, CancellationToken)" path="/exception"/>
    /// <param name="tag">The tag.</param>
    /// <param name="cancellationToken">Cancels the wait, but not the change.</param>
    /// <returns>A task that completes when <see cref="View"/> contains the change.</returns>
    public Task RemoveTagAsync(string tag, CancellationToken cancellationToken = default) =>
        UpdateAsync(update => update.RemoveTag(tag), cancellationToken);
}
