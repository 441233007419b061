namespace Node;

/// <summary>A message between silos. It needs no registration.</summary>
[GenerateSerializer, Alias("note")]
internal sealed record SiloNote(string Text);

/// <summary>A grain that reports which activation answered the call. The container tests compile this file too, so it needs an alias.</summary>
[Alias("place")]
internal interface IPlaceGrain : IGrainWithIntegerKey
{
    /// <summary>Gets the silo's address, and an id that is unique to the activation.</summary>
    Task<string> WhereAsync();
}
