using System.CommandLine;
using System.Globalization;

namespace Gossip.Tool;

/// <summary>Reads and changes the key-value store.</summary>
internal static class StoreVerb
{
    private static readonly Column<Entry>[] Columns =
    [
        new("KEY", static entry => entry.Key),
        new("VERSION", static entry => entry.Version?.ToString(CultureInfo.InvariantCulture)),
        new("VALUE", static entry => Convert.ToString(entry.Value, CultureInfo.InvariantCulture)),
    ];

    public static Command Create() => new Verb("store", "Read, change and back up the key-value store of the cluster.")
    {
        Get(), Set(), Delete(), Increment(), List(), Watch(), BackupVerbs.Export(), BackupVerbs.Import(), BackupVerbs.Verify(),
    };

    private static Verb Get()
    {
        var key = Key();
        return new Verb("get", "Print the value of a key.", RunAsync, "gossip store get color")
        {
            key,
        };

        async Task<int> RunAsync(VerbContext call)
        {
            if (await (await call.JoinForTableAsync()).Store.Unrestricted.GetAsync(call.Get(key), call.Token) is not { } entry)
            {
                throw new ToolException(ExitCode.Failed, $"The store has no key '{call.Get(key)}'.");
            }

            call.Output.Data(Entry.Of(entry), label: null, entry.Value);
            return ExitCode.Success;
        }
    }

    private static Verb Set()
    {
        var key = Key();
        var content = new MessageContent();
        var version = new Option<long?>("--if-version") { Description = "Only if the key still has this version", HelpName = "VERSION" };
        var absent = new Option<bool>("--if-absent") { Description = "Only if there is no such key" };
        var timeToLive = CommonOptions.Duration("--ttl", "Remove the key after this time");
        var allowEmpty = new Option<bool>("--allow-empty") { Description = "Store the value even if it is empty" };
        var verb = new Verb(
            "set",
            "Set the value of a key.",
            RunAsync,
            "gossip store set color blue",
            "gossip store set color green --if-version 7",
            "gossip store set session/7 ann --ttl 20m")
        {
            key,
        };
        content.AddTo(verb);
        verb.Add(version);
        verb.Add(absent);
        verb.Add(timeToLive);
        verb.Add(allowEmpty);
        return verb;

        async Task<int> RunAsync(VerbContext call)
        {
            var value = await content.ReadAsync(call, BoundedInputReader.OfValue);
            if (value.Size == 0 && !call.Get(allowEmpty))
            {
                throw new ToolException(ExitCode.Usage, $"{content.DescribeEmpty(call)} To store an empty value, add --allow-empty.");
            }

            var options = new SetOptions { IfVersion = call.Get(version), IfAbsent = call.Get(absent), TimeToLive = call.Get(timeToLive) };
            var entry = await (await call.JoinForTableAsync()).Store.Unrestricted.SetAsync(call.Get(key), value, options, call.Token)
                ?? throw new ToolException(ExitCode.Failed, $"The condition was not met, so '{call.Get(key)}' was not changed.");
            call.Output.Line(Entry.Of(entry), string.Create(CultureInfo.InvariantCulture, $"version {entry.Version}"));
            return ExitCode.Success;
        }
    }

    private static Verb Delete()
    {
        var key = new Argument<string?>("KEY") { Description = "The key", Arity = ArgumentArity.ZeroOrOne };
        var prefix = new Option<string>("--prefix") { Description = "Remove all keys that start with this prefix", HelpName = "PREFIX" };
        return new Verb("delete", "Remove a key, or all keys with a prefix.", RunAsync, "gossip store delete color", "gossip store delete --prefix session/")
        {
            key, prefix,
        };

        Task<int> RunAsync(VerbContext call) => (call.Get(key), call.Get(prefix)) switch
        {
            ({ } one, null) => DeleteKeyAsync(call, one),
            (null, { } start) => DeletePrefixAsync(call, start),
            _ => throw new ToolException(ExitCode.Usage, "Give either a key or --prefix."),
        };
    }

    private static async Task<int> DeleteKeyAsync(VerbContext call, string key)
    {
        var isDeleted = await (await call.JoinForTableAsync()).Store.Unrestricted.DeleteAsync(key, cancellationToken: call.Token);
        call.Output.Line(new KeyDeleted(key, isDeleted), isDeleted ? "deleted" : "no such key");
        return isDeleted ? ExitCode.Success : ExitCode.Failed;
    }

    private static async Task<int> DeletePrefixAsync(VerbContext call, string prefix)
    {
        var store = (await call.JoinForTableAsync()).Store.Unrestricted;
        var keys = await store.EnumerateAsync(prefix, call.Token).Select(static entry => entry.Key).ToListAsync(call.Token);
        foreach (var part in keys.Chunk(StoreTransaction.MaxCount))
        {
            await store.CommitAsync(changes => Array.ForEach(part, key => changes.Delete(key)), call.Token);
        }

        call.Output.Line(
            new PrefixDeleted(prefix, keys.Count), string.Create(CultureInfo.InvariantCulture, $"deleted {keys.Count} {(keys.Count == 1 ? "key" : "keys")}"));
        return keys.Count > 0 ? ExitCode.Success : ExitCode.Failed;
    }

    private static Verb Increment()
    {
        var key = Key();
        var amount = new Argument<long>("AMOUNT") { Description = "The amount to add, which may be negative", DefaultValueFactory = static _ => 1 };
        return new Verb("increment", "Add to a key's value, and print the sum.", RunAsync, "gossip store increment visits", "gossip store increment visits 10")
        {
            key, amount,
        };

        async Task<int> RunAsync(VerbContext call)
        {
            var value = await (await call.JoinForTableAsync()).Store.Unrestricted.IncrementAsync(call.Get(key), call.Get(amount), call.Token);
            call.Output.Line(new KeyIncremented(call.Get(key), value), value.ToString(CultureInfo.InvariantCulture));
            return ExitCode.Success;
        }
    }

    private static Verb List()
    {
        var prefix = Prefix();
        return new Verb("list", "List the keys with their values.", RunAsync, "gossip store list", "gossip store list session/")
        {
            prefix,
        };

        async Task<int> RunAsync(VerbContext call)
        {
            var store = (await call.JoinForTableAsync()).Store.Unrestricted;
            await call.Output.TableAsync(store.EnumerateAsync(call.Get(prefix), call.Token).Select(Entry.Of), Columns, call.Token);
            return ExitCode.Success;
        }
    }

    private static Verb Watch()
    {
        var prefix = Prefix();
        return new Verb("watch", "Print the current values, and then each change, until Ctrl+C.", RunAsync, "gossip store watch session/")
        {
            prefix,
        };

        async Task<int> RunAsync(VerbContext call)
        {
            var store = (await call.JoinForTableAsync()).Store.Unrestricted;
            await foreach (var change in store.WatchAsync(call.Get(prefix), cancellationToken: call.RunUntilCancelled()))
            {
                call.Output.Data(
                    change.Entry is { } entry ? Entry.Of(entry) : new Entry(change.Key, null, null),
                    $"{change.Key}  ",
                    change.Entry?.Value ?? MessagePayload.FromText("(removed)"));
            }

            return ExitCode.Success;
        }
    }

    private static Argument<string> Key() => new("KEY") { Description = "The key" };

    private static Argument<string> Prefix() => new("PREFIX") { Description = "The key prefix. Default: all keys", DefaultValueFactory = static _ => "" };

    internal sealed record Entry(string Key, long? Version, object? Value)
    {
        public static Entry Of(StoreEntry entry) => new(entry.Key, entry.Version, MessageContent.ToJsonValue(entry.Value));
    }
}
