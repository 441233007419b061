namespace Gossip.SiloProgram.Values;

/// <summary>The arguments of a silo that stores drawn values. It follows its orders, prints a <see cref="ValueReading"/> for each read, and ends.</summary>
internal sealed record ValuesProtocol(string DataDirectory, int[] Ports, int FirstSeed, int Seeds, ValueOrder[] Orders)
{
    public const string Application = "values";
}

internal enum ValueVerb
{
    Write,
    WriteAgain,
    Read,
    FillHalf,
}

/// <summary>An order for the values of all seeds, whose keys begin with <c>Shelf</c>.</summary>
internal sealed record ValueOrder(ValueVerb Verb, string Shelf);

/// <summary>What a grain has returned to its client, beside what the seed has drawn. A failure is the name of its exception.</summary>
internal sealed record ValueReading(string Shelf, int Seed, string Type, string Drawn, string Returned);
