using static Gossip.Coordination.ScheduleEntries;

namespace Gossip.Schedules;

/// <summary>The name of a schedule within its application, and the store keys that follow from it.</summary>
/// <remarks>
/// The first application that claims a name keeps the plain keys, under which releases up to 0.12 have stored all schedules.
/// </remarks>
internal sealed record ScheduleName(string Text, string? Application)
{
    private string Owner => $"@{Uri.EscapeDataString(Application ?? "")}";

    public async Task<ScheduleKeys> ClaimAsync(IGossipStore store, CancellationToken cancellationToken)
    {
        var key = OwnerPrefix + Text;
        StoreEntry? claim = null;
        while (claim is null)
        {
            claim = await store.GetAsync(key, cancellationToken).ConfigureAwait(false)
                ?? await store.SetAsync(key, Owner, new SetOptions { IfAbsent = true }, cancellationToken).ConfigureAwait(false);
        }

        var scope = claim.ReadText() == Owner ? "" : Owner;
        return new($"{Records}{scope}/{Text}", $"{Expressions}{scope}/{Text}");
    }

    public override string ToString() => Text;
}

/// <param name="Record">The key of the last occurrence, and the name of the schedule's lock.</param>
/// <param name="Expression">The key of the expression and its time zone.</param>
internal sealed record ScheduleKeys(string Record, string Expression);
