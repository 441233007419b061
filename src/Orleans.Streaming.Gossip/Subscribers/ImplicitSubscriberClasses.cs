using System.Collections.Concurrent;
using System.Collections.Immutable;
using Gossip;
using Gossip.Coordination;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Metadata;
using Orleans.Streams;

namespace Orleans.Streaming.Gossip;

/// <summary>Knows the classes with implicit subscriptions: those of the running silos, and those that the store remembers. Thread-safe.</summary>
internal sealed class ImplicitSubscriberClasses(string provider, IServiceProvider services)
{
    private readonly GossipStore _store = services.GetRequiredService<GossipStore>().Unrestricted;
    private readonly GrainBindingsResolver _bindings = services.GetRequiredService<GrainBindingsResolver>();
    private readonly IStreamNamespacePredicateProvider[] _parsers = [.. services.GetServices<IStreamNamespacePredicateProvider>()];
    private readonly ConcurrentDictionary<string, IStreamNamespacePredicate?> _predicates = new(StringComparer.Ordinal);
    private readonly WatchCursor _cursor = new(ClassRecord.PrefixOf(provider), position: 0);
    private readonly Lock _gate = new();
    private volatile ImmutableDictionary<string, (ClassRecord Record, long Version)> _stored = ImmutableDictionary<string, (ClassRecord, long)>.Empty;
    private volatile Snapshot? _snapshot;
    private long _version;
    private Task _reading = Task.CompletedTask;

    /// <summary>The records by their keys, as of the last read.</summary>
    public ImmutableDictionary<string, (ClassRecord Record, long Version)> Stored => _stored;

    /// <summary>Lists the implicit subscriptions in the manifests of some silos.</summary>
    public static IEnumerable<ClassRecord> ListIn(IEnumerable<GrainManifest> manifests) =>
        from grain in manifests.SelectMany(static manifest => manifest.Grains)
        from property in grain.Value.Properties
        where property.Key.StartsWith(WellKnownGrainTypeProperties.BindingPrefix, StringComparison.Ordinal)
        let prefix = property.Key[..(property.Key.LastIndexOf('.') + 1)]
        where property.Key == prefix + WellKnownGrainTypeProperties.BindingTypeKey && property.Value == WellKnownGrainTypeProperties.StreamBindingTypeValue
        select new ClassRecord($"{grain.Key}", grain.Value.Properties[prefix + WellKnownGrainTypeProperties.StreamBindingPatternKey]);

    /// <summary>Completes when the records of a version of the store are known. Callers share their reads.</summary>
    public async Task CatchUpAsync(long version)
    {
        // The first read may have begun before that version. The second has not, unless the store was replaced.
        for (var reads = 0; reads < 2 && Volatile.Read(ref _version) < version; reads++)
        {
            await JoinRead(version).ConfigureAwait(false);
        }
    }

    /// <summary>Lists the classes that subscribe to a namespace.</summary>
    public IEnumerable<GrainType> Match(string? name) => string.IsNullOrWhiteSpace(name)
        ? []
        : GetSnapshot().Subscriptions.Where(each => IsMatch(each.Pattern, name)).Select(static each => each.Class);

    /// <summary>Finds the binding by which a running class subscribes to a namespace.</summary>
    public ImmutableDictionary<string, string>? FindBinding(GrainBindings grainClass, string name) =>
        grainClass.Bindings.FirstOrDefault(binding => PatternOf(binding) is { } pattern && IsMatch(pattern, name));

    private static string? PatternOf(ImmutableDictionary<string, string> binding) =>
        binding.GetValueOrDefault(WellKnownGrainTypeProperties.BindingTypeKey) == WellKnownGrainTypeProperties.StreamBindingTypeValue
            ? binding.GetValueOrDefault(WellKnownGrainTypeProperties.StreamBindingPatternKey)
            : null;

    /// <summary>A pattern that this silo cannot evaluate may match, so the event waits.</summary>
    private bool IsMatch(string pattern, string name) =>
        _predicates.GetOrAdd(pattern, static (pattern, self) => self.TryParse(pattern), this)?.IsMatch(name) ?? true;

    private IStreamNamespacePredicate? TryParse(string pattern)
    {
        try
        {
            return _parsers.Select(parser => parser.TryGetPredicate(pattern, out var found) ? found : null).FirstOrDefault(static found => found is not null);
        }
        catch (Exception e) when (e is TypeLoadException or IOException)
        {
            return null; // only other silos have the predicate's class
        }
    }

    private Snapshot GetSnapshot()
    {
        var (version, running) = _bindings.GetAllBindings();
        var stored = _stored;
        if (_snapshot is { } known && known.Manifest == version && known.Stored == stored)
        {
            return known;
        }

        var ofSilos =
            from grainClass in running.Values
            from pattern in grainClass.Bindings.Select(PatternOf).OfType<string>()
            select (grainClass.GrainType, pattern);
        var ofStore = stored.Values.Select(static each => (GrainType.Create(each.Record.Class), each.Record.Pattern));
        return _snapshot = new Snapshot(version, stored, [.. ofSilos.Union(ofStore)]);
    }

    private Task JoinRead(long version)
    {
        lock (_gate)
        {
            return _reading = _reading.IsCompleted ? Task.Run(() => ReadAsync(version)) : _reading;
        }
    }

    private async Task ReadAsync(long version)
    {
        var answer = await _store.Source.ReadAllAsync(_cursor.Question with { NeededVersion = version }, CancellationToken.None).ConfigureAwait(false);
        var stored = _stored;
        foreach (var (change, _, _) in _cursor.Read(answer))
        {
            var record = change.Entry is { } entry ? ClassRecord.TryRead(entry.Value.Span) : null;
            stored = record is null ? stored.Remove(change.Key) : stored.SetItem(change.Key, (record, change.Entry!.Version));
        }

        _stored = stored;
        Volatile.Write(ref _version, answer.Version);
    }

    private sealed record Snapshot(MajorMinorVersion Manifest, object Stored, (GrainType Class, string Pattern)[] Subscriptions);
}
