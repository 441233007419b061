namespace Gossip.Messaging;

/// <summary>The advice about nodes that know only the numbers of types. They see the <see cref="MessageTypeNames.Placeholder"/> for each name.</summary>
internal static class NumberedTypes
{
    /// <summary>Stands for the type in the answer that such a node has no handler.</summary>
    public const string UnknownName = "names before version 0.4: upgrade that node, or register the type with a number";

    public const string Hint = "Versions before 0.4 know only type numbers.";
}
