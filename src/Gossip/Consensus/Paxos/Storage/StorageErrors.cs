using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>Creates the errors for a data directory that cannot be written, is damaged, or has a new owner.</summary>
internal static class StorageErrors
{
    public static TableStoreException Unwritable(string path, Exception inner) => new(
        TableStoreFailure.Unwritable,
        $"The data directory '{path}' cannot be used: {inner.Message.TrimEnd('.')}. {DiskErrorHints.For(path, inner)} {DataLossWarning.OfDirectory}.",
        inner);

    public static TableStoreException Damaged(string path, string file, string problem, bool isOnlyLastWrite = false) => new(
        TableStoreFailure.Damaged,
        $"In the data directory '{path}', the file '{file}' {problem}. The node cannot safely vote with damaged data. "
        + $"Move the directory away and restart the node, which then fetches the data from the other members. {DataLossWarning.OfDirectory}.")
    {
        Damage = new StorageDamage(file, problem) { IsOnlyLastWrite = isOnlyLastWrite },
    };

    public static TableStoreException TakenOver(string path) => new(
        TableStoreFailure.InUse,
        $"Another process has taken over this node's data directory '{path}'. Stop this process. Start it again only after the other one has exited.");
}
