using System.CommandLine;
using System.Globalization;

namespace Gossip.Tool;

/// <summary>Lists the surviving copies of the table and the lock store, and recovers each of the two that has lost its majority.</summary>
internal static class RecoverVerb
{
    private const int RetryMilliseconds = 200;

    private const string RunAgain = "The recovery is not complete. Make sure that a surviving member is running and may vote, and then run this command again.";

    public static Command Create()
    {
        var locksOption = TableVerb.LocksOption();
        var confirm = new Option<bool>("--yes") { Description = "Perform the recovery. Without this option, the surviving copies are only listed" };
        return new Verb(
            "recover",
            "Restore the table, the locks and the store from their latest surviving copies after a majority of the voters is permanently lost.",
            call => RunAsync(call, call.Get(confirm), call.Get(locksOption)),
            "gossip table recover",
            "gossip table recover --yes")
        {
            locksOption, confirm,
        };
    }

    private static async Task<int> RunAsync(VerbContext call, bool isConfirmed, bool isLocksOnly)
    {
        var client = isConfirmed ? await call.OwnNodes.GetNodeAsync(call.Token) : await call.JoinForTableAsync();
        if (await HasStoreAsync(call, client))
        {
            return isConfirmed ? await RecoverOrAdviseAsync(call, isLocksOnly) : await SurveyAsync(call, isLocksOnly);
        }

        if (isConfirmed)
        {
            throw new ToolException(ExitCode.Failed, $"Nothing was recovered. {TableVerb.NoStore}");
        }

        Print(call, []);
        call.Output.Hint($"There is nothing to recover. {TableVerb.NoStore}");
        return ExitCode.Success;
    }

    /// <summary>A new client may still be learning of the table, so it gets the time of one read before a recovery is called needless.</summary>
    private static async Task<bool> HasStoreAsync(VerbContext call, GossipNode client)
    {
        if (await TableVerb.AreSilosWithoutStoreAsync(call, client))
        {
            await TableVerb.ProbeAsync(call, client, isLocksOnly: false);
        }

        return !await TableVerb.AreSilosWithoutStoreAsync(call, client) || await TableVerb.DoMembersExpectTableAsync(call, client);
    }

    private static async Task<int> SurveyAsync(VerbContext call, bool isLocksOnly)
    {
        var node = await call.JoinForTableAsync();
        List<Copy> copies = [];
        if (isLocksOnly)
        {
            await OpenLockStoreAsync(call, node);
        }
        else
        {
            await AddAsync(TableVerb.Table, node.TableRecovery);
        }

        // The tool finds the lock store through one of its voters, or else through the table.
        var status = await node.GetTableStatusAsync(call.Token);
        var canFindLockStore = status.Coordination is { } known
            && (status.HasQuorum || known.Voters.Any(static voter => voter.State == TableVoterState.Serving));
        if (isLocksOnly || canFindLockStore)
        {
            await OpenLockStoreAsync(call, node);
            await AddAsync(TableVerb.LockStore, node.CoordinationRecovery);
        }
        else if (status.Coordination is not null)
        {
            call.Output.Hint("The copies of the store cannot be listed until the table works. The recovery restores it too.");
        }

        Print(call, copies);
        PrintLags(call, status);
        call.Output.Hint(
            "The first copy of each is the latest. A node with zeros has no copy, and may keep running. "
            + "Make sure that the voters that are not listed are stopped, and stay stopped. Then add --yes to recover.");
        return ExitCode.Success;

        // The tool's own copy ends with this command.
        async Task AddAsync(string register, TableRecovery recovery) => copies.AddRange(
            (await RetryAsync(call, () => recovery.SurveyAsync(call.Token)))
                .Where(copy => copy.Node != node.Id || MemberHelpers.IsMember(node))
                .Select(copy => new Copy(copy.Node, copy.Epoch, copy.Revision, copy.Ballot, copy.Digest, copy.Version, copy.Age, register)));
    }

    /// <summary>Says what the surviving copies lack, as far as their coordinator has announced it.</summary>
    private static void PrintLags(VerbContext call, TableStatus status)
    {
        foreach (var (name, register) in new[] { ("table", status), ("store", status.Coordination) })
        {
            foreach (var voter in register?.Voters.Where(static voter => voter is { State: TableVoterState.Serving, LagText: not null }) ?? [])
            {
                call.Output.Hint($"The {name}: {voter.LagText} If it is the latest copy, the recovery loses them.");
            }
        }
    }

    private static void Print(VerbContext call, List<Copy> copies) =>
        call.Output.Table<Copy>(
            copies,
            new("NODE", static copy => copy.Node.DisplayName),
            new("EPOCH", static copy => copy.Epoch.ToString(CultureInfo.InvariantCulture)),
            new("REVISION", static copy => copy.Revision.ToString(CultureInfo.InvariantCulture)),
            new("VERSION", static copy => HasVersion(copy) ? copy.Version.ToString(CultureInfo.InvariantCulture) : "-"),
            new("DIGEST", static copy => copy.Digest),
            new("COPY OF", static copy => TableVerb.NameOf(copy.Register)));

    /// <summary>The report has room for the versions of the table. Those of the store are larger, and arrive as the highest number.</summary>
    private static bool HasVersion(Copy copy) => copy.Version < int.MaxValue;

    /// <summary>The tool's node has the only vote of a successor until a member takes it over. So an end in between needs a second recovery.</summary>
    private static async Task<int> RecoverOrAdviseAsync(VerbContext call, bool isLocksOnly)
    {
        try
        {
            return await RecoverAsync(call, isLocksOnly);
        }
        catch (OperationCanceledException)
        {
            call.Output.Hint(RunAgain);
            throw;
        }
    }

    private static async Task<int> RecoverAsync(VerbContext call, bool isLocksOnly)
    {
        var node = await TemporaryVoter.StartAsync(call, static _ => { });
        if (isLocksOnly)
        {
            await OpenLockStoreAsync(call, node);
        }

        var before = await node.GetTableStatusAsync(call.Token);
        TableSuccession? table, lockStore;
        string? failure = null;
        try
        {
            (table, lockStore) = isLocksOnly
                ? new RecoveryResult(null, await RetryAsync(call, () => node.CoordinationRecovery.RecoverAsync(call.Token)))
                : await node.RecoverAsync(call.Token);
        }
        catch (TableRecoveryException e) when (e.Table is not null)
        {
            table = e.Table;
            lockStore = null;
            failure = e.Message;
        }

        if (table is null && lockStore is null)
        {
            throw new ToolException(ExitCode.Failed, "Nothing was recovered: a majority of the voters is responding, so there is nothing to recover.");
        }

        var first = isLocksOnly ? lockStore : table;
        call.Output.Lines(
            new Recovered(first?.Table, first?.Successor, first?.Ordinal, isLocksOnly ? null : lockStore),
            new[]
            {
                table is null ? null : $"The table was recovered as {table.Successor}.",
                lockStore is null ? null : $"The locks and the store were recovered as {lockStore.Successor}.",
            }.OfType<string>());

        PrintLags(call, before);
        var errors = await TemporaryVoter.HandOverAsync(call, node, isLocksOnly);
        if ((errors.Table ?? (failure is null ? errors.LockStore : null)) is { } error)
        {
            throw new ToolException(ExitCode.Unavailable, $"{TemporaryVoter.NotHandedOver} {RunAgain} {error} {failure}".TrimEnd());
        }

        return failure is null ? ExitCode.Success : throw new ToolException(ExitCode.Failed, failure);
    }

    /// <summary>Makes the node find the lock store. A read does that, if gossip does not show a voter.</summary>
    private static async Task OpenLockStoreAsync(VerbContext call, GossipNode node)
    {
        if (await node.GetCoordinationStatusAsync(call.Token) is { } status && status.Voters.Any(static voter => voter.State == TableVoterState.Serving))
        {
            return;
        }

        var (_, error) = await TableVerb.ProbeAsync(call, node, isLocksOnly: true);
        if (await node.GetCoordinationStatusAsync(call.Token) is null)
        {
            throw error is null ? TableVerb.CoordinationNotUsedError() : new ToolException(ExitCode.Unavailable, error);
        }
    }

    /// <summary>
    /// Retries a recovery, or a listing of the surviving copies, until the timeout. Both are refused while the tool's newly started node is still learning
    /// which table exists and which voters are lost.
    /// </summary>
    private static async Task<T> RetryAsync<T>(VerbContext call, Func<Task<T>> operation)
    {
        var start = TimeProvider.System.GetTimestamp();
        while (true)
        {
            try
            {
                return await operation();
            }
            catch (TableRecoveryException) when (TimeProvider.System.GetElapsedTime(start) < call.Timeout)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(RetryMilliseconds), TimeProvider.System, call.Token);
            }
        }
    }

    /// <summary>A <see cref="TableStoreReport"/> with the name of its register.</summary>
    internal sealed record Copy(NodeId Node, long Epoch, long Revision, string Ballot, string Digest, int Version, TimeSpan Age, string Register);

    /// <summary>The <see cref="TableSuccession"/> of the table, or with <c>--locks</c> that of the lock store, and beside it that of the lock store.</summary>
    internal sealed record Recovered(Guid? Table, Guid? Successor, int? Ordinal, TableSuccession? Coordination);
}
