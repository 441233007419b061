using System.Globalization;

namespace Gossip.Engine;

/// <summary>
/// The optional protocol features that a node supports. Other nodes read them instead of trying a feature. Unknown bits are kept and passed
/// on.
/// </summary>
[Flags]
internal enum NodeFeatures : ulong
{
    None = 0,

    /// <summary>The node accepts requests to change its encryption keys.</summary>
    KeyChanges = 1,

    /// <summary>The node accepts one receipt for several messages in a row.</summary>
    ReceiptRows = 2,

    /// <summary>The node takes part in locks and store.</summary>
    Coordination = 4,

    /// <summary>The node accepts updates with only the changes of a member's subscriptions, instead of the whole list.</summary>
    InterestChanges = 8,

    /// <summary>The node accepts messages in lanes.</summary>
    Lanes = 16,

    /// <summary>All features of this version of the library.</summary>
    All = KeyChanges | ReceiptRows | Coordination | InterestChanges | Lanes,
}

/// <summary>The names of features in views.</summary>
internal static class FeatureNames
{
    public const string KeyChanges = "key-changes";
    public const string ReceiptRows = "receipt-rows";
    public const string Coordination = "coordination";
    public const string InterestChanges = "subscription-changes";
    public const string Lanes = "lanes";

    private const int Bits = 64;

    public static IReadOnlyList<string> Of(NodeFeatures features)
    {
        if (features == NodeFeatures.None)
        {
            return [];
        }

        List<string> names = [];
        for (var bit = 0; bit < Bits; bit++)
        {
            if (((ulong)features >> bit & 1) != 0)
            {
                names.Add((NodeFeatures)(1UL << bit) switch
                {
                    NodeFeatures.KeyChanges => KeyChanges,
                    NodeFeatures.ReceiptRows => ReceiptRows,
                    NodeFeatures.Coordination => Coordination,
                    NodeFeatures.InterestChanges => InterestChanges,
                    NodeFeatures.Lanes => Lanes,
                    _ => string.Create(CultureInfo.InvariantCulture, $"feature-{bit}"), // a feature of a later version
                });
            }
        }

        return names;
    }
}
