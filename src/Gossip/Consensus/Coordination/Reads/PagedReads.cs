using System.Runtime.CompilerServices;

namespace Gossip.Coordination;

/// <summary>Reads whose answers can have several pages. All pages of an answer come from one state.</summary>
internal static class PagedReads
{
    /// <summary>The number of attempts to read all pages. A read starts over if the voter with its snapshot fails.</summary>
    private const int MaxAttempts = 3;

    /// <summary>
    /// Lists the entries whose keys start with a prefix, in at least one page. The pages include every change that completed before the first was asked for.
    /// </summary>
    public static async IAsyncEnumerable<StorePage> ListAsync(
        this ICoordinationReader reader, string prefix, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        for (var question = new StoreQuery(ReadKind.Entries, prefix); question is not null;)
        {
            var page = await reader.ReadAsync(question, cancellationToken).ConfigureAwait(false);
            question = page.Next;
            yield return new StorePage(page.Version, page.Clock, page.Entries);
        }
    }

    /// <summary>Reads all pages of an answer, and joins them.</summary>
    public static async ValueTask<StoreQueryResult> ReadAllAsync(this ICoordinationReader reader, StoreQuery question, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            List<StoreQueryResult> pages = [await reader.ReadAsync(question, cancellationToken).ConfigureAwait(false)];
            try
            {
                while (pages[^1].Next is { } next)
                {
                    pages.Add(await reader.ReadAsync(next, cancellationToken).ConfigureAwait(false));
                }

                return StoreQueryResult.Join(pages);
            }
            catch (CoordinationUnavailableException) when (attempt < MaxAttempts)
            {
                // Another voter answers from a new snapshot.
            }
        }
    }
}
