using System.Reflection;
using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Gives a gateway its share of the grains back after a mask. A client keeps each bucket of grains on one connection, and moves it only if that is
/// unavailable. So each brief suspicion would move calls to the other gateways permanently.
/// </summary>
internal sealed class GatewayBuckets(IServiceProvider services)
{
    private const BindingFlags AnyMember = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly Type? Center = Type.GetType("Orleans.Messaging.ClientMessageCenter, Orleans.Core");
    private static readonly Type? Connection = Type.GetType("Orleans.Runtime.Messaging.ClientOutboundConnection, Orleans.Core");
    private static readonly FieldInfo? BucketsField = Center?.GetField("grainBuckets", AnyMember);
    private static readonly MethodInfo? ReadMethod = BucketsField?.FieldType.GetElementType()?.GetMethod(nameof(WeakReference<>.TryGetTarget));
    private static readonly MethodInfo? UpdateMethod = Connection is null ? null : Center?.GetMethod("UpdateBucket", AnyMember, [typeof(uint), Connection]);
    private static readonly PropertyInfo? GatewayProperty = Connection?.GetProperty("RemoteSiloAddress", AnyMember);

    private readonly object _center = services.GetRequiredService(Center!);
    private readonly Dictionary<SiloAddress, List<(uint Index, object Connection)>> _before = [];

    /// <inheritdoc cref="OrleansGateways.AreNamesKnown"/>
    public static bool AreNamesKnown { get; } = ReadMethod is not null && UpdateMethod is not null && GatewayProperty is not null;

    /// <summary>Records the buckets of a gateway, unless they are recorded already.</summary>
    public void Remember(SiloAddress gateway)
    {
        if (!_before.ContainsKey(gateway))
        {
            _before[gateway] = [.. ListBuckets().Where(bucket => gateway.Equals(GatewayProperty!.GetValue(bucket.Connection)))];
        }
    }

    /// <summary>If the connection has closed meanwhile, Orleans chooses another at the bucket's next call.</summary>
    public void Restore(SiloAddress gateway)
    {
        _before.Remove(gateway, out var buckets);
        foreach (var (index, connection) in buckets ?? [])
        {
            UpdateMethod!.Invoke(_center, [index, connection]);
        }
    }

    private IEnumerable<(uint Index, object Connection)> ListBuckets()
    {
        var buckets = (object?[])BucketsField!.GetValue(_center)!;
        object?[] target = [null];
        for (var index = 0u; index < buckets.Length; index++)
        {
            if (buckets[index] is { } bucket && ReadMethod!.Invoke(bucket, target) is true)
            {
                yield return (index, target[0]!);
            }
        }
    }
}
