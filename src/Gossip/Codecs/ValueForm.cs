namespace Gossip.Codecs;

/// <summary>Which forms of a <see cref="PayloadBundle"/> the store keeps, and how.</summary>
internal enum ValueForm
{
    /// <summary>Both forms, each complete.</summary>
    Whole,

    /// <summary>MessagePack, and Orleans' form that refers to its texts.</summary>
    Shared,

    /// <summary>Orleans' form, and then MessagePack that refers to its texts.</summary>
    OrleansFirst,

    /// <summary>MessagePack alone.</summary>
    CommonOnly,
}
