using System.Globalization;
using Gossip.Swim;

namespace Gossip.Simulation;

/// <summary>The tags and metadata that nodes set. Each process start has its own key, so the checks find values that outlive it.</summary>
internal static class LocalMetadata
{
    private const int Zones = 3;
    private const int Keys = 6;

    public static void SetInitial(SimWorld world, SimNode node)
    {
        Set(world, node, MetadataKind.Tag, string.Create(CultureInfo.InvariantCulture, $"zone-{node.Index % Zones}"), true);
        Set(world, node, MetadataKind.User, "name", string.Create(CultureInfo.InvariantCulture, $"node-{node.Index}"));
        Set(world, node, MetadataKind.User, string.Create(CultureInfo.InvariantCulture, $"life-{node.Boot}"), node.Boot);
    }

    /// <summary>Sets or removes one of a few tags and keys.</summary>
    public static void Change(SimWorld world, SimNode node)
    {
        if (!node.IsRunning || node.IsLeaving)
        {
            return;
        }

        world.Counts.Count(Fault.FactChange);
        var kind = world.Random.Next(2) == 0 ? MetadataKind.Tag : MetadataKind.User;
        var key = string.Create(CultureInfo.InvariantCulture, $"key-{world.Random.Next(Keys)}");
        if (node.Self.Metadata.TryGet(kind, key, out _) && world.Random.Next(2) == 0)
        {
            Set(world, node, kind, key, null);
        }
        else
        {
            Set(world, node, kind, key, kind == MetadataKind.Tag ? true : (long)(world.Random.NextUInt64() >> 1));
        }
    }

    private static void Set(SimWorld world, SimNode node, MetadataKind kind, string key, MetadataValue? value)
    {
        node.Engine!.ChangeMetadata(node.At(world), [new MetadataEdit(kind, key, value)]);
        world.AfterCall(node);
    }
}
