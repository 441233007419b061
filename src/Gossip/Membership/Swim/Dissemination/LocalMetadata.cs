namespace Gossip.Swim;

/// <summary>Changes this node's own tags and metadata, and spreads the changes.</summary>
internal sealed class LocalMetadata(EngineContext context)
{
    /// <summary>Applies all changes, or none if one is refused.</summary>
    public void Change(IReadOnlyList<MetadataEdit> changes)
    {
        var self = context.Self;
        var before = self.Metadata.Position;
        var savepoint = self.Metadata.CreateSavepoint();
        try
        {
            foreach (var change in changes)
            {
                if (!context.Options.Clock.TryNext(context.Now.WallMicros, out var stamp))
                {
                    throw new GossipException(
                        "The clock of this machine is far behind the clocks of other nodes, so this node cannot change its tags and metadata. "
                        + "Synchronize the clock, for example with NTP, and try again.");
                }

                if (change.Value is { } value)
                {
                    self.Metadata.Set(change.Kind, change.Key, value, stamp);
                }
                else
                {
                    self.Metadata.Remove(change.Kind, change.Key, stamp);
                }
            }
        }
        catch
        {
            self.Metadata.Restore(savepoint);
            throw;
        }

        if (self.Metadata.Position != before)
        {
            self.MarkChanged();
            context.Outbox.ViewChanged = true;
            if (context.Table.Count > 1)
            {
                context.Rumours.SpreadMetadata(self, before);
            }
        }
    }
}
