using System.Globalization;
using Gossip.Paxos;
using Gossip.Primitives;

namespace Gossip.Node;

/// <summary>One of the directories that a <see cref="TableOptions.DataDirectory"/> holds: that directory itself, or a numbered one inside it.</summary>
/// <param name="Path">The full path.</param>
/// <param name="Number">1 for the configured directory, and 2 or more for those inside it.</param>
/// <param name="IsInUse">Whether a running node has the directory.</param>
/// <param name="Identity">The identity of the replica. Null if there is no replica, or if <paramref name="Error"/> is set.</param>
/// <param name="Metadata">The metadata of the replica, if it has one.</param>
/// <param name="Error">Why the replica cannot be used. It stops only the node that chooses this directory.</param>
internal sealed record ReplicaDirectory(
    string Path, int Number, bool IsInUse = false, ReplicaIdentity? Identity = null, ReplicaMetadata? Metadata = null, TableStoreException? Error = null)
{
    private const string Prefix = "replica-";
    private const string TurnName = "replicas.lock";

    private static readonly TimeSpan TurnPause = TimeSpan.FromMilliseconds(20);

    /// <summary>The longest wait for a turn. A turn lasts as long as a node needs to bind its port and read its table.</summary>
    private static readonly TimeSpan TurnTimeout = TimeSpan.FromMinutes(1);

    public bool HasStorage => Identity is not null || Error is not null;

    /// <summary>See <see cref="ReplicaMetadata.ActiveOpening"/>. Earlier releases did not note it, so each of their starts counts.</summary>
    public long ActiveOpening => Metadata is { ActiveOpening: > 0 } metadata ? metadata.ActiveOpening : Identity?.OpenCount ?? 0;

    public bool HasTable => HasStorage && (Metadata ?? ReplicaMetadata.Assumed).HasTable;

    /// <summary>
    /// Orders directories by how much the cluster needs them. The voters of the latest epoch have the highest rank. A replica without metadata, as 0.1 and 0.2
    /// leave it, may be one of them.
    /// </summary>
    public (bool IsUsable, bool HasTable, long Successions, long Epoch, bool IsVoter) Rank => (
        Identity is { IsOutdated: false },
        HasTable,
        Metadata?.Successions ?? long.MaxValue,
        Metadata?.Epoch ?? 0,
        (Metadata ?? ReplicaMetadata.Assumed).IsVoter);

    public static ReplicaDirectory At(string root, int number) =>
        new(number == 1 ? root : System.IO.Path.Combine(root, string.Create(CultureInfo.InvariantCulture, $"{Prefix}{number}")), number);

    /// <summary>
    /// Waits until no other node examines or opens one of the directories. Otherwise two nodes could choose the same one, or one node's test of a lock could
    /// make another node's start fail.
    /// </summary>
    public static async Task<IDisposable> TakeTurnAsync(string root, TimeProvider time, CancellationToken cancellationToken)
    {
        var startedAt = time.GetInstant();
        while (true)
        {
            if (StorageDirectory.TryLock(root, TurnName) is { } turn)
            {
                return turn;
            }

            if (time.Since(startedAt) >= TurnTimeout)
            {
                throw DirectoryLock.InUse(root);
            }

            await Task.Delay(TurnPause, time, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Examines the directories that have a replica or are in use, in the order of their numbers. The caller must have the turn.</summary>
    public static List<ReplicaDirectory> List(string root)
    {
        try
        {
            return
            [
                .. Directory.EnumerateDirectories(root, Prefix + "*")
                    .Select(static path => System.IO.Path.GetFileName(path)[Prefix.Length..])
                    .Select(static text => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0)
                    .Where(static number => number > 1)
                    .Append(1)
                    .Distinct()
                    .Order()
                    .Select(number => At(root, number).Examine())
                    .Where(static directory => directory.HasStorage || directory.IsInUse),
            ];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw StorageErrors.Unwritable(root, e);
        }
    }

    public static string Describe(IEnumerable<ReplicaDirectory> directories) => string.Join(", ", directories.Select(static item => $"'{item.Path}'"));

    private ReplicaDirectory Examine()
    {
        using var lockFile = StorageDirectory.TryLock(Path, DirectoryLock.Name);
        var examined = this with { IsInUse = lockFile is null };
        try
        {
            return StorageDirectory.PeekIdentity(Path) is { } identity
                ? examined with { Identity = identity, Metadata = ReplicaMetadata.Load(Path) }
                : examined;
        }
        catch (TableStoreException e) when (e.Failure is TableStoreFailure.Damaged or TableStoreFailure.TooNew)
        {
            return examined with { Error = e };
        }
    }
}
