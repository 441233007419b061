namespace Orleans.Bench.Messages;

/// <summary>How a message reaches the silos.</summary>
public enum Side
{
    /// <summary>One send to a tag.</summary>
    Gossip,

    /// <summary>A concurrent call of each silo's grain service.</summary>
    GrainService,
}

/// <summary>What each sender does, again and again.</summary>
public enum Work
{
    /// <summary>Sends a <see cref="PriceChanged"/>.</summary>
    Record,

    /// <summary>Sends a <see cref="PriceList"/>.</summary>
    List,

    /// <summary>Sends a <see cref="PriceToNote"/>.</summary>
    GrainCall,

    /// <summary>Blocks its thread for a millisecond, and sends a record. The cores are mostly idle, so a thread that spins shows in the processor time.</summary>
    SleepAndRecord,

    /// <summary>Sends a <see cref="Document"/> with a text of 4 KB. All later kinds send documents too.</summary>
    Text,

    /// <summary>Sends 100 records.</summary>
    HundredRecords,

    /// <summary>Sends 2000 records.</summary>
    ThousandsOfRecords,

    /// <summary>Sends 64 KB of random bytes.</summary>
    Kilobytes,

    /// <summary>Sends 1 MB of random bytes.</summary>
    Megabyte,
}

/// <summary>One row of the comparison.</summary>
/// <param name="Name">The row's title.</param>
/// <param name="AtATime">The number of grains that send, on each sending silo.</param>
/// <param name="Work">What they do.</param>
/// <param name="SendingSilos">The number of sending silos.</param>
internal sealed record Shape(string Name, int AtATime, Work Work = Work.Record, int SendingSilos = 1)
{
    public const int Silos = 5;
    public const int SilosForSizes = 3;

    public static Shape Many { get; } = new("64 at a time", 64);

    public static Shape Few { get; } = new("8 at a time", 8);

    public static Shape Single { get; } = new("one at a time", 1);

    public static Shape[] Plain { get; } =
    [
        Many,
        new("the handler awaits a grain call", 64, Work.GrainCall),
        new("all five silos send, 13 at a time each", 13, SendingSilos: Silos),
        Few,
        new("a list of 30 records", 64, Work.List),
        Single,
        new("8 senders that block for 1 ms", 8, Work.SleepAndRecord),
    ];

    public static Shape[] Sizes { get; } =
    [
        new("a text of 4 KB", 8, Work.Text),
        new("100 records", 8, Work.HundredRecords),
        new("2000 records", 8, Work.ThousandsOfRecords),
        new("64 KB of bytes", 8, Work.Kilobytes),
        new("1 MB of bytes", 8, Work.Megabyte),
    ];
}

/// <summary>The order to one silo to send for some time.</summary>
internal sealed record Round(Side Side, Shape Shape, TimeSpan Time);
