namespace Shop.Contracts;

public static class SiloTags
{
    public const string Catalog = "catalog";
    public const string Packing = "packing";
}

public static class SiloKeys
{
    /// <summary>The metadata with the number of items that a silo has yet to pack. A starting silo lacks it.</summary>
    public const string Backlog = "backlog";
}

public sealed record SiloInfo(string Name, string[] Tags, long? Backlog, bool IsCordoned);
