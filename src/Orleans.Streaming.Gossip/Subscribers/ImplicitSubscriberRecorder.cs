using System.Reflection;
using Gossip;
using Gossip.Silos;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Clustering.Gossip;
using Orleans.Metadata;

namespace Orleans.Streaming.Gossip;

/// <summary>Keeps the records of this silo's classes in the store, and deletes those that its program no longer has.</summary>
internal sealed class ImplicitSubscriberRecorder
{
    private readonly string _provider;
    private readonly ImplicitSubscriberClasses _classes;
    private readonly GossipNode _node;
    private readonly IClusterManifestProvider _manifests;
    private readonly IClusterMembershipService _membership;
    private readonly string _program;
    private readonly Dictionary<string, ClassRecord> _own;

    /// <summary>The versions of the program's records that this silo has found at its start, and whose classes it lacks.</summary>
    private Dictionary<string, long>? _obsolete;

    /// <summary>What the last successful run has acted on.</summary>
    private (object Stored, MajorMinorVersion Manifest, bool HasOldSilo)? _done;

    private GossipStore Store => _node.Store.Unrestricted;

    public ImplicitSubscriberRecorder(string provider, ImplicitSubscriberClasses classes, IServiceProvider services)
    {
        _provider = provider;
        _classes = classes;
        _node = services.GetRequiredService<GossipNode>();
        _manifests = services.GetRequiredService<IClusterManifestProvider>();
        _membership = services.GetRequiredService<IClusterMembershipService>();
        var name = services.GetService<IHostEnvironment>()?.ApplicationName ?? Assembly.GetEntryAssembly()?.GetName().Name;
        _program = string.Join(' ', _node.Options.Tags.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).Prepend(name));
        var types = services.GetRequiredService<GrainClassMap>();
        _own = ImplicitSubscriberClasses.ListIn([_manifests.LocalGrainManifest]).Distinct()
            .Select(record => record with { Program = _program, Type = NameOf(types, record) })
            .ToDictionary(record => record.KeyIn(provider), StringComparer.Ordinal);
    }

    /// <summary>Brings the records up to date with this silo, and with the cluster as it is now.</summary>
    public async Task UpdateAsync(CancellationToken cancellationToken)
    {
        if (_obsolete is null)
        {
            await BeginAsync(cancellationToken).ConfigureAwait(false);
        }

        var stored = _classes.Stored;
        var manifest = _manifests.Current;
        var seen = (stored, manifest.Version, StreamReaderMetadata.HasOldSilo(_node.View));
        if (_done == seen)
        {
            return;
        }

        var recorded = stored.Values.Select(static each => each.Record).ToList();
        var ofOldSilos = ListOfOldSilos(manifest).Where(old => !recorded.Exists(old.HasSubscriptionOf));
        await WriteAsync(_own.Values.Except(recorded).Concat(ofOldSilos), cancellationToken).ConfigureAwait(false);
        foreach (var (key, version) in ListToDelete(manifest))
        {
            await Store.DeleteAsync(key, version, cancellationToken).ConfigureAwait(false);
        }

        _done = seen;
    }

    /// <summary>Deletes the records of a class that no running silo has. Returns whether there were any.</summary>
    public async Task<bool> ForgetAsync(string grainClass, CancellationToken cancellationToken)
    {
        if (ImplicitSubscriberClasses.ListIn(_manifests.Current.AllGrainManifests).Any(record => record.Class == grainClass))
        {
            return false;
        }

        var keys = _classes.Stored.Where(each => each.Value.Record.Class == grainClass).Select(static each => each.Key);
        var deleted = await Task.WhenAll(keys.Select(key => Store.DeleteAsync(key, ifVersion: null, cancellationToken))).ConfigureAwait(false);
        return deleted.Contains(true);
    }

    private static string? NameOf(GrainClassMap types, ClassRecord record) =>
        types.TryGetGrainClass(GrainType.Create(record.Class), out var type) ? $"{type.FullName}, {type.Assembly.GetName().Name}" : null;

    /// <summary>Each start writes its records again. A silo that started earlier then no longer takes them for obsolete.</summary>
    private async Task BeginAsync(CancellationToken cancellationToken)
    {
        await WriteAsync(_own.Values, cancellationToken).ConfigureAwait(false);
        await _classes.CatchUpAsync(long.MaxValue).WaitAsync(cancellationToken).ConfigureAwait(false);
        _obsolete = _classes.Stored.Where(each => each.Value.Record.Program == _program && !_own.ContainsKey(each.Key))
            .ToDictionary(static each => each.Key, static each => each.Value.Version, StringComparer.Ordinal);
    }

    private Task<StoreEntry?[]> WriteAsync(IEnumerable<ClassRecord> records, CancellationToken cancellationToken) => Task.WhenAll(
        records.Select(record => Store.SetAsync(record.KeyIn(_provider), MessagePayload.FromText(record.ToJson()), options: null, cancellationToken)));

    private IEnumerable<ClassRecord> ListOfOldSilos(ClusterManifest manifest)
    {
        var old = _node.View.Present.Where(static member => member.IsBefore015).Select(SiloAddressMetadata.SiloOf).OfType<SiloAddress>();
        return ImplicitSubscriberClasses.ListIn(old.Select(manifest.Silos.GetValueOrDefault).OfType<GrainManifest>()).Distinct();
    }

    private List<(string Key, long Version)> ListToDelete(ClusterManifest manifest)
    {
        var running = ImplicitSubscriberClasses.ListIn(manifest.Silos.Values).ToList();
        var silos = _membership.CurrentSnapshot.Members.Values.Where(static silo => silo.Status is SiloStatus.Joining or SiloStatus.Active);
        var knowsAllSilos = silos.All(silo => manifest.Silos.ContainsKey(silo.SiloAddress));
        List<(string, long)> found = [];
        foreach (var (key, (record, version)) in _classes.Stored)
        {
            var isRunning = running.Exists(record.HasSubscriptionOf);
            if (isRunning && IsLeftOut(record))
            {
                _obsolete!.Remove(key); // this silo runs beside one with the class, and does not replace it
            }

            var isObsolete = knowsAllSilos && !isRunning && _obsolete!.GetValueOrDefault(key) == version;
            var isNowOwn = record.Program is null && _own.Values.Any(record.HasSubscriptionOf);
            if (isObsolete || isNowOwn)
            {
                found.Add((key, version));
            }
        }

        return found;
    }

    /// <summary>Whether the program still has a class, but this silo's options exclude it.</summary>
    private bool IsLeftOut(ClassRecord record) =>
        _obsolete!.ContainsKey(record.KeyIn(_provider))
        && !_manifests.LocalGrainManifest.Grains.ContainsKey(GrainType.Create(record.Class))
        && record.Type is not null
        && Type.GetType(record.Type, throwOnError: false) is not null;
}
