using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.DataProtection;

/// <summary>Adds to ASP.NET Core's key manager what several instances need: one of them creates a key, and all hear of each change. Thread-safe.</summary>
internal sealed class ClusterKeyManager : IDeletableKeyManager, IHealthCheck, IDisposable
{
    /// <summary>Keys whose times differ by less are interchangeable. It is the clock skew that ASP.NET Core allows.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromMinutes(5);

    /// <summary>Outlasts the lease of an instance that crashed while it created a key.</summary>
    private static readonly TimeSpan LockTimeout = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<Guid, bool> _createdHere = [];
    private readonly XmlKeyManager _keys;
    private readonly IGossipLocks _locks;
    private readonly StoreRepository _repository;
    private readonly ActiveKeySelector _usable;
    private readonly UnknownKeyRateLimiter _lookups;
    private readonly TimeProvider _time;
    private volatile CancellationTokenSource _changed = new();
    private volatile IReadOnlyCollection<IKey> _known = [];
    private volatile KeyRingSnapshot? _parsed;
    private volatile Lazy<IKey?>? _fallback;
    private volatile Exception? _failure;

    public ClusterKeyManager(XmlKeyManager keys, IGossipLocks locks, StoreRepository repository, Meter meter, ActiveKeySelector usable, TimeProvider time)
    {
        _keys = keys;
        _locks = locks;
        _repository = repository;
        _usable = usable;
        _time = time;
        _lookups = new(repository.TryRefreshAsync);
        meter.CreateObservableUpDownCounter("gossip.data_protection.keys", () => (long)_known.Count, "{key}", "The keys that this instance has read.");
        meter.CreateObservableCounter("gossip.data_protection.created", () => (long)_createdHere.Count, "{key}", "The keys that this instance has created.");
    }

    /// <summary>Whether the last attempt to read the keys failed, or ended late.</summary>
    public bool IsOutdated => (_failure ?? _repository.Failure) is not null || !ReferenceEquals(_parsed, _repository.Copy);

    public bool CanDeleteKeys => _keys.CanDeleteKeys;

    /// <summary>Returns another instance's key if that has just been created for the same time.</summary>
    public IKey CreateNewKey(DateTimeOffset activationDate, DateTimeOffset expirationDate)
    {
        using var held = _locks.AcquireAsync(_repository.LockName, LockTimeout).GetAwaiter().GetResult();
        _repository.Refresh();
        var key = Parse().FirstOrDefault(other => IsNewFromOtherInstance(other) && HasRequestedDates(other) && _usable.CanProtect(other));
        if (key is null)
        {
            key = _keys.CreateNewKey(activationDate, expirationDate);
            _createdHere[key.KeyId] = true;
        }

        OnChanged();
        return key;

        bool IsNewFromOtherInstance(IKey other) => !_createdHere.ContainsKey(other.KeyId) && IsNear(other.CreationDate, _time.GetUtcNow());

        bool HasRequestedDates(IKey other) => IsNear(other.ActivationDate, activationDate) && IsNear(other.ExpirationDate, expirationDate);

        static bool IsNear(DateTimeOffset one, DateTimeOffset other) => (one - other).Duration() < Tolerance;
    }

    public IReadOnlyCollection<IKey> GetAllKeys()
    {
        _ = GetKnown();
        if (_repository.Failure is null)
        {
            _repository.TryRefreshAsync().GetAwaiter().GetResult();
        }

        return Parse();
    }

    /// <summary>Reads the store, also after a failure.</summary>
    public void Renew()
    {
        _repository.Load();
        _repository.TryRefreshAsync().GetAwaiter().GetResult();
        Parse(); // after a failure, ASP.NET Core keeps its ring for two minutes, so revocations must not depend on it
        OnChanged();
    }

    /// <summary>Finds the key to protect with while no key can be created. It may have expired. Null if the store answers.</summary>
    public IKey? FindFallback() => GetKnown().Count > 0 && _repository.Failure is not null ? _fallback?.Value : null;

    public bool IsRevoked(Guid id) => _known.Any(key => key.KeyId == id && key.IsRevoked);

    /// <summary>Finds a key that the key ring lacks, because another instance has only just created it.</summary>
    public IKey? FindNew(Guid id)
    {
        if (_repository.Failure is null && !_known.Any(key => key.KeyId == id))
        {
            _lookups.RunAsync(id).GetAwaiter().GetResult();
        }

        return GetKnown().FirstOrDefault(key => key.KeyId == id);
    }

    public CancellationToken GetCacheExpirationToken() => _changed.Token;

    public void RevokeKey(Guid keyId, string? reason = null)
    {
        _keys.RevokeKey(keyId, reason);
        OnChanged();
    }

    public void RevokeAllKeys(DateTimeOffset revocationDate, string? reason = null)
    {
        _keys.RevokeAllKeys(revocationDate, reason);
        OnChanged();
    }

    public bool DeleteKeys(Func<IKey, bool> shouldDelete)
    {
        var areDeleted = _keys.DeleteKeys(shouldDelete);
        OnChanged();
        return areDeleted;
    }

    /// <summary>Makes ASP.NET Core read the keys again.</summary>
    public void OnChanged() => Interlocked.Exchange(ref _changed, new()).Cancel();

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if ((_failure ?? _repository.Failure) is not { } error)
        {
            return Task.FromResult(HealthCheckResult.Healthy());
        }

        var status = _known.Count > 0 ? HealthStatus.Degraded : HealthStatus.Unhealthy;
        return Task.FromResult(new HealthCheckResult(status, $"The Data Protection keys could not be read. {error.Message}", error));
    }

    public void Dispose() => Interlocked.Exchange(ref _changed, new()).Dispose(); // a late renewal still needs a token

    private IReadOnlyCollection<IKey> GetKnown()
    {
        if (ReferenceEquals(_parsed, _repository.Copy))
        {
            return _known;
        }

        var keys = Parse();
        OnChanged();
        return keys;
    }

    private IReadOnlyCollection<IKey> Parse()
    {
        try
        {
            _repository.Load();
            lock (_gate)
            {
                var copy = _repository.Copy; // read first, so that a concurrent change leaves the keys marked as outdated
                var keys = _keys.GetAllKeys();
                _fallback = new(() => keys.Where(key => key.ActivationDate < _time.GetUtcNow() + Tolerance)
                    .OrderByDescending(static key => key.ActivationDate).FirstOrDefault(_usable.CanProtect));
                _known = keys;
                _parsed = copy;
                _failure = null;
                return keys;
            }
        }
        catch (Exception e)
        {
            _failure = e;
            throw;
        }
    }
}
