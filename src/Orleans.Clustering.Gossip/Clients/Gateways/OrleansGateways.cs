using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Messaging;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Masks a client's gateways, as Orleans does for a silo that stops: no new call uses one, and its connection stays open. Orleans has no public way to do
/// that. A gateway that is left out of the provider's list loses its connection, and with it the replies of a silo that only pauses.
/// </summary>
internal sealed class OrleansGateways(IServiceProvider services) : IMaskableGateways
{
    private const BindingFlags AnyMember = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly Type? Manager = Type.GetType("Orleans.Messaging.GatewayManager, Orleans.Core");
    private static readonly FieldInfo? GateField = Manager?.GetField("lockable", AnyMember);
    private static readonly FieldInfo? ListField = Manager?.GetField("knownGateways", AnyMember);
    private static readonly FieldInfo? MasksField = Manager?.GetField("knownMasked", AnyMember);
    private static readonly MethodInfo? MaskMethod = Manager?.GetMethod("MarkAsUnavailableForSend", AnyMember, [typeof(SiloAddress)]);
    private static readonly MethodInfo? UpdateMethod =
        Manager?.GetMethod("UpdateLiveGatewaysSnapshot", AnyMember, [typeof(IEnumerable<SiloAddress>), typeof(TimeSpan)]);

    private readonly object _manager = services.GetRequiredService(Manager!);
    private readonly IGatewayListProvider _provider = services.GetRequiredService<IGatewayListProvider>();
    private readonly GatewayBuckets? _buckets = GatewayBuckets.AreNamesKnown ? new(services) : null;

    /// <summary>Whether this version of Orleans has all the parts that the class uses. Otherwise it cannot be created.</summary>
    public static bool AreNamesKnown { get; } = GateField?.FieldType == typeof(Lock)
        && ListField?.FieldType == typeof(List<SiloAddress>)
        && MasksField?.FieldType == typeof(Dictionary<SiloAddress, DateTime>)
        && MaskMethod is not null
        && UpdateMethod?.ReturnType == typeof(Task);

    public IReadOnlyList<SiloAddress> Listed => (List<SiloAddress>)ListField!.GetValue(_manager)!;

    public void Mask(SiloAddress gateway)
    {
        _buckets?.Remember(gateway);
        MaskMethod!.Invoke(_manager, [gateway]);
    }

    /// <summary>Orleans would lift the mask only after the provider's <c>MaxStaleness</c>, which is a minute with a database. This reads no database.</summary>
    public void Unmask(SiloAddress gateway)
    {
        lock ((Lock)GateField!.GetValue(_manager)!)
        {
            ((Dictionary<SiloAddress, DateTime>)MasksField!.GetValue(_manager)!).Remove(gateway);

            // The task only waits for connections to close, which are no longer in the list.
            ((Task)UpdateMethod!.Invoke(_manager, [Listed, _provider.MaxStaleness])!).Ignore();
        }

        _buckets?.Restore(gateway);
    }
}
