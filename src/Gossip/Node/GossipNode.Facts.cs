namespace Gossip;

/// <content>The tags and metadata of the node.</content>
public sealed partial class GossipNode
{
    /// <inheritdoc/>
    public Task UpdateAsync(Action<NodeUpdate> change, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(change);
        var update = new NodeUpdate();
        change(update);
        return _context.GetRunningRuntime(nameof(UpdateAsync)).ChangeMetadataAsync(update.Changes, cancellationToken);
    }

    /// <inheritdoc/>
    public Task SetMetadataAsync(string key, MetadataValue value, CancellationToken cancellationToken = default) =>
        UpdateAsync(update => update.Set(key, value), cancellationToken);

    /// <inheritdoc/>
    public Task DeleteMetadataAsync(string key, CancellationToken cancellationToken = default) =>
        UpdateAsync(update => update.Delete(key), cancellationToken);

    /// <inheritdoc/>
    public Task AddTagAsync(string tag, CancellationToken cancellationToken = default) =>
        UpdateAsync(update => update.AddTag(tag), cancellationToken);

    /// <inheritdoc/>
    public Task RemoveTagAsync(string tag, CancellationToken cancellationToken = default) =>
        UpdateAsync(update => update.RemoveTag(tag), cancellationToken);
}
