using System.CommandLine;
using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace Gossip.Tool;

/// <summary>
/// Shows and recovers the cluster's replicated table. The members that store the table are its voters, and a majority of them must be reachable.
/// </summary>
internal static class TableVerb
{
    private const int MinIdDigits = 4;

    private const int RetryMilliseconds = 200;

    public static Command Create() => new Verb("table", "Show the cluster's table and its voters.")
    {
        Status(), Rows(), Remove(), Recover(),
    };

    private static Verb Status()
    {
        var locksOption = LocksOption();
        return new Verb(
            "status",
            "Show which members vote on the table, whether a majority of them is available, and how full the store is.",
            RunAsync,
            "gossip table status",
            "gossip table status --locks --json")
        {
            locksOption,
        };

        async Task<int> RunAsync(Call call)
        {
            var node = await call.JoinForTableAsync();
            string? problem = null;
            try
            {
                if (call.Get(locksOption))
                {
                    // A node discovers the voters of the locks and the store only when it first uses a lock or the store.
                    await node.Locks.ListAsync(cancellationToken: call.Token);
                }
                else
                {
                    await node.Table.ReadAllAsync(call.Token);
                }
            }
            catch (Exception e) when (e is TableUnavailableException or CoordinationUnavailableException)
            {
                problem = e.Message; // the status says which voters are missing
            }

            var status = (call.Get(locksOption) ? await node.GetCoordinationStatusAsync(call.Token) : await node.GetTableStatusAsync(call.Token))
                ?? throw (problem is null ? CoordinationNotUsedError() : new ToolException(ExitCode.Unavailable, problem));
            call.Output.Line(status, $"{(status.HasQuorum ? "A majority is available." : "There is no majority.")} {status.Diagnosis}".TrimEnd());
            call.Output.TableIfText(
                status.Voters,
                new("VOTER", static voter => voter.Node.DisplayName),
                new("ADDRESS", static voter => voter.Address?.ToString()),
                new("STATE", static voter => voter.State.ToString()),
                new("ON DISK", static voter => voter.IsDurable switch { true => "yes", false => "no", null => "" }));
            ShowUsage(call, status.StoreUsage);
            return !status.HasQuorum ? ExitCode.Unavailable
                : problem is null ? ExitCode.Success
                : throw new ToolException(ExitCode.Unavailable, problem); // a majority looks alive, but the read failed
        }
    }

    private static void ShowUsage(Call call, StoreUsage? usage)
    {
        if (usage is null || call.Output.IsJson)
        {
            return;
        }

        call.Output.TableIfText(
            usage.Shares,
            new("SHARE OF THE STORE", static share => share.Name),
            new("BYTES", static share => share.Size.ToString(CultureInfo.InvariantCulture)),
            new("LIMIT", static share => share.Limit.ToString(CultureInfo.InvariantCulture)),
            new("FULL", static share => string.Create(CultureInfo.InvariantCulture, $"{share.Percent} %")));
        if (usage.Warning.Length > 0)
        {
            call.Output.Line(usage, usage.Warning);
        }
        else if (usage is { IsLarge: false, OutdatedNodes.IsEmpty: false })
        {
            call.Output.Line(usage, $"The store keeps its smaller limits until these nodes are updated: {string.Join(", ", usage.OutdatedNodes)}.");
        }
    }

    private static Verb Rows()
    {
        return new Verb("rows", "List the rows of the table, such as the silos of Orleans.", RunAsync, "gossip table rows", "gossip table rows --json");

        static async Task<int> RunAsync(Call call)
        {
            var table = await (await call.JoinForTableAsync()).Table.ReadAllAsync(call.Token);
            call.Output.Table(
                [.. table.Rows.Select(static row => new PrintedRow(row.Key, row.Etag, row.IsTerminal, row.Heartbeat, FormatValue(row.Value.Span)))],
                new("KEY", static row => row.Key),
                new("HEARTBEAT", static row => row.Heartbeat?.ToString("u", CultureInfo.InvariantCulture)),
                new("FINAL", static row => row.IsTerminal ? "yes" : ""),
                new("VALUE", static row => row.Value));
            return ExitCode.Success;
        }
    }

    private static Verb Remove()
    {
        var voter = new Argument<string>("VOTER") { Description = "The voter's name, as 'gossip table status' shows it, or the first digits of its id" };
        return new Verb("remove", "Remove a failed voter of the table and the locks, even without a replacement.", RunAsync, "gossip table remove web-3")
        {
            voter,
        };

        async Task<int> RunAsync(Call call)
        {
            var node = await call.JoinForTableAsync();
            await node.Table.ReadAllAsync(call.Token);
            await node.Locks.ListAsync(cancellationToken: call.Token); // discovers the voters of the locks and the store, if they exist
            var status = await node.GetTableStatusAsync(call.Token);
            var voters = status.Voters.Concat(status.Coordination?.Voters ?? []).Select(static seat => seat.Node).Distinct().ToList();
            var text = call.Get(voter);

            // A short name such as "3" may also be the start of another voter's id, and the wrong voter must not be removed.
            var named = NodeId.TryParse(text, null, out _) ? null : node.View.FindByName(text);
            var matches = voters.FindAll(id => id == named?.Id || (text.Length >= MinIdDigits && MemberHelpers.StartsWith(id, text)));
            if (matches is not [var removed])
            {
                throw new ToolException(
                    ExitCode.Usage,
                    $"'{text}' matches {(matches.Count == 0 ? "no voter" : "several voters")}. "
                    + $"Give a name, or at least {MinIdDigits} digits of an id. 'gossip table status' lists them.");
            }

            await node.RemoveVoterAsync(removed, call.Token);
            call.Output.Line(new NodeResult(removed), $"Node {removed.DisplayName} is no longer a voter.");
            return ExitCode.Success;
        }
    }

    private static Verb Recover()
    {
        var locksOption = LocksOption();
        var confirm = new Option<bool>("--yes") { Description = "Perform the recovery. Without this option, the surviving copies are only listed" };
        return new Verb(
            "recover",
            "Restore the table from its latest surviving copy after a majority of its voters is permanently lost.",
            RunAsync,
            "gossip table recover",
            "gossip table recover --yes")
        {
            locksOption, confirm,
        };

        async Task<int> RunAsync(Call call)
        {
            // Only a voting node can perform a recovery, so the tool starts one. When that node stops, another member replaces it as a
            // voter. Without --yes, the copies are only listed, which a client can do.
            var node = call.Get(confirm)
                ? await call.OwnNodes.StartMemberAsync(static options => options.Table!.Votes = true, static _ => { }, call.Token)
                : await call.JoinForTableAsync();
            if (call.Get(locksOption))
            {
                await EnsureCoordinationStartedAsync(call, node);
            }

            TableRecovery Recovery() => call.Get(locksOption) ? node.CoordinationRecovery : node.TableRecovery;
            if (!call.Get(confirm))
            {
                call.Output.Table(
                    await RetryAsync(call, async () => await Recovery().SurveyAsync(call.Token)),
                    new("NODE", static copy => copy.Node.DisplayName),
                    new("EPOCH", static copy => copy.Epoch.ToString(CultureInfo.InvariantCulture)),
                    new("REVISION", static copy => copy.Revision.ToString(CultureInfo.InvariantCulture)),
                    new("VERSION", static copy => copy.Version.ToString(CultureInfo.InvariantCulture)),
                    new("DIGEST", static copy => copy.Digest));
                call.Output.Hint(
                    "The first copy is the latest. Make sure that the lost nodes are stopped and stay stopped. Then add --yes to recover from that copy.");
                return ExitCode.Success;
            }

            var succession = await RetryAsync(call, () => Recovery().RecoverAsync(call.Token));
            call.Output.Line(succession, $"{(call.Get(locksOption) ? "The locks and the store continue" : "The table continues")} as {succession.Successor}.");
            return ExitCode.Success;
        }
    }

    /// <summary>
    /// Lists the locks once, so that the node discovers the voters of the locks and the store. The node cannot run a recovery or list the
    /// surviving copies before that.
    /// </summary>
    private static async Task EnsureCoordinationStartedAsync(Call call, GossipNode node)
    {
        try
        {
            await node.Locks.ListAsync(cancellationToken: call.Token);
        }
        catch (CoordinationUnavailableException)
        {
            // Expected, because the majority that this call needs is lost.
        }

        if (await node.GetCoordinationStatusAsync(call.Token) is null)
        {
            throw CoordinationNotUsedError();
        }
    }

    private static ToolException CoordinationNotUsedError() => new(ExitCode.Failed, "No node has used a lock or the store yet.");

    /// <summary>
    /// Retries a recovery, or a listing of the surviving copies, until the timeout. Both are refused while the tool's newly started node is still learning
    /// which table exists and which voters are lost.
    /// </summary>
    private static async Task<T> RetryAsync<T>(Call call, Func<Task<T>> operation)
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

    private static Option<bool> LocksOption() => new("--locks") { Description = "Act on the locks and the store instead of the table" };

    /// <summary>Formats a value as text if it is valid UTF-8, otherwise as base64.</summary>
    private static string FormatValue(ReadOnlySpan<byte> value) => Utf8.IsValid(value) ? Encoding.UTF8.GetString(value) : Convert.ToBase64String(value);
}
