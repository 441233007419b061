namespace Orleans.Bench.Messages;

/// <summary>A record in a <see cref="Document"/>.</summary>
[GenerateSerializer]
public record Item(string Name, decimal Price, int Stock, Guid Id);

/// <summary>A large message. Its handlers do nothing.</summary>
[GenerateSerializer]
public record Document(string? Text = null, byte[]? Bytes = null, Item[]? Items = null);

/// <summary>The documents that the rows of <see cref="Shape.Sizes"/> send.</summary>
internal static class Documents
{
    private static readonly Dictionary<Work, Document> ByWork = new()
    {
        [Work.Text] = new(Text: new string('x', 4096)),
        [Work.HundredRecords] = new(Items: Items(100)),
        [Work.ThousandsOfRecords] = new(Items: Items(2000)),
        [Work.Kilobytes] = new(Bytes: Bytes(64 << 10)),
        [Work.Megabyte] = new(Bytes: Bytes(1 << 20)),
    };

    public static Document? Find(Work work) => work < Work.Text ? null : ByWork[work];

    private static Item[] Items(int count) => [.. Enumerable.Range(0, count).Select(static i => new Item($"product-{i}", i * 1.25m, i, Guid.NewGuid()))];

    private static byte[] Bytes(int count)
    {
        var bytes = new byte[count];
        Random.Shared.NextBytes(bytes);
        return bytes;
    }
}
