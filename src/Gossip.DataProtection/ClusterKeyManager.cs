using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Gossip.DataProtection;

/// <summary>Adds to ASP.NET Core's key manager what several instances need: one of them creates a key, and all hear of each change. Thread-safe.</summary>
internal sealed partial class ClusterKeyManager : IDeletableKeyManager, IHealthCheck, IDisposable
{
    private const string LockName = StoreRepository.Prefix + "create";

    /// <summary>Keys whose times differ by less are interchangeable. It is the clock skew that ASP.NET Core allows.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromMinutes(5);

    /// <summary>Outlasts the lease of an instance that crashed while it created a key.</summary>
    private static readonly TimeSpan LockTimeout = TimeSpan.FromSeconds(30);

    /// <summary>After a failed lookup, unknown keys are refused at once for this long, so that old cookies do not block all threads.</summary>
    private static readonly TimeSpan LookupPause = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<Guid, bool> _createdHere = [];
    private readonly XmlKeyManager _keys;
    private readonly IGossipLocks _locks;
    private readonly StoreRepository _repository;
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private volatile CancellationTokenSource _changed = new();
    private volatile IReadOnlyCollection<IKey> _known = [];
    private volatile Failure? _failure;

    public ClusterKeyManager(XmlKeyManager keys, IGossipLocks locks, StoreRepository repository, Meter meter, ILogger logger, TimeProvider time)
    {
        (_keys, _locks, _repository, _logger, _time) = (keys, locks, repository, logger, time);
        meter.CreateObservableUpDownCounter("gossip.data_protection.keys", () => (long)_known.Count, "{key}", "The keys that this instance has read.");
        meter.CreateObservableCounter("gossip.data_protection.created", () => (long)_createdHere.Count, "{key}", "The keys that this instance has created.");
    }

    /// <summary>Whether the last attempt to read the keys failed.</summary>
    public bool HasFailed => _failure is not null;

    public bool CanDeleteKeys => _keys.CanDeleteKeys;

    /// <summary>Returns another instance's key if that has just been created for the same time.</summary>
    public IKey CreateNewKey(DateTimeOffset activationDate, DateTimeOffset expirationDate)
    {
        using var held = _locks.AcquireAsync(LockName, LockTimeout).GetAwaiter().GetResult();
        var key = GetAllKeys().FirstOrDefault(other => !other.IsRevoked && !_createdHere.ContainsKey(other.KeyId)
            && IsNear(other.CreationDate, _time.GetUtcNow()) && IsNear(other.ActivationDate, activationDate) && IsNear(other.ExpirationDate, expirationDate));
        if (key is null)
        {
            key = _keys.CreateNewKey(activationDate, expirationDate);
            _createdHere[key.KeyId] = true;
        }

        return Changed(key);

        static bool IsNear(DateTimeOffset one, DateTimeOffset other) => (one - other).Duration() < Tolerance;
    }

    public IReadOnlyCollection<IKey> GetAllKeys()
    {
        try
        {
            (_known, _failure) = (_keys.GetAllKeys(), null);
            return _known;
        }
        catch (Exception e)
        {
            _failure = new(e, _time.GetTimestamp());
            throw;
        }
    }

    public bool IsRevoked(Guid id) => _known.Any(key => key.KeyId == id && key.IsRevoked);

    /// <summary>Finds a key that the key ring lacks, because another instance has only just created it.</summary>
    public IKey? FindNew(Guid id)
    {
        try
        {
            return _known.FirstOrDefault(key => key.KeyId == id)
                ?? ((_failure is null || _time.GetElapsedTime(_failure.At) > LookupPause) && HasKey(id)
                    ? GetAllKeys().FirstOrDefault(key => key.KeyId == id)
                    : null);
        }
        catch (GossipException e)
        {
            _failure = new(e, _time.GetTimestamp());
            LogLookupFailed(_logger, id, e);
            return null;
        }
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

    public bool DeleteKeys(Func<IKey, bool> shouldDelete) => Changed(_keys.DeleteKeys(shouldDelete));

    /// <summary>Makes ASP.NET Core read the keys again.</summary>
    public void OnChanged() => Interlocked.Exchange(ref _changed, new()).Cancel();

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) => Task.FromResult(
        _failure is not { Error: var error } ? HealthCheckResult.Healthy()
        : new(_known.Count > 0 ? HealthStatus.Degraded : HealthStatus.Unhealthy, $"The keys of Data Protection could not be read. {error.Message}", error));

    public void Dispose() => Interlocked.Exchange(ref _changed, new()).Dispose(); // a late renewal still needs a token

    [LoggerMessage(940, LogLevel.Warning, "The store could not say whether it has the key {Key} of Data Protection, so the data with that key is refused.")]
    private static partial void LogLookupFailed(ILogger logger, Guid key, Exception error);

    private bool HasKey(Guid id)
    {
        var hasKey = _repository.HasKey(id);
        _failure = _failure is { Error: GossipException } ? null : _failure;
        return hasKey;
    }

    private T Changed<T>(T result)
    {
        OnChanged();
        return result;
    }

    private sealed record Failure(Exception Error, long At);
}
