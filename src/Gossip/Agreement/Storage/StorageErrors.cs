using Gossip.Primitives;

namespace Gossip.Agreement;

/// <summary>Creates the errors for a data directory that cannot be written, is damaged, or has a new owner.</summary>
internal static class StorageErrors
{
    public static TableStoreException Unwritable(string path, Exception inner) => new(
        TableStoreFailure.Unwritable,
        $"The data directory '{path}' cannot be used: {inner.Message.TrimEnd('.')}. {DiskAdvice.For(path, inner)} {DataLoss.OfDirectory}.",
        inner);

    public static TableStoreException Damaged(string path, string file, string problem, bool isOnlyLastWrite = false) => new(
        TableStoreFailure.Damaged,
        $"In the data directory '{path}', the file '{file}' {problem}. A crash cannot cause such damage, so it is not repaired: "
        + "voting with the remaining data could undo the cluster's decisions. Move the directory away and start the node with an empty one. "
        + $"The node then gets the data from the other members. {DataLoss.OfDirectory}.")
    {
        Damage = new StorageDamage(file, problem) { IsOnlyLastWrite = isOnlyLastWrite },
    };

    public static TableStoreException TakenOver(string path) => new(
        TableStoreFailure.InUse,
        $"Another process has taken over this node's data directory '{path}'. Stop this process. Start it again only if the other one has ended.");
}
