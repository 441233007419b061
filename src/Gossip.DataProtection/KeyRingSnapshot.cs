using System.Collections.Immutable;
using System.Xml.Linq;

namespace Gossip.DataProtection;

/// <summary>The keys and revocations of one key ring, as an instance last read them.</summary>
/// <param name="Mark">
/// The key of a marker entry that the store had at that read. If the marker is gone, the store has lost its data, and missing keys must be written back.
/// Otherwise, missing keys were deleted on purpose.
/// </param>
/// <param name="Entries">The XML of each element, by its name within the ring.</param>
internal sealed record KeyRingSnapshot(string? Mark, ImmutableDictionary<string, string> Entries)
{
    public static KeyRingSnapshot Empty { get; } = new(Mark: null, ImmutableDictionary<string, string>.Empty);

    /// <summary>Skips unknown elements and attributes, so that the format can grow.</summary>
    public static KeyRingSnapshot FromXml(XElement ring) => new(
        (string?)ring.Attribute("mark"),
        ring.Elements("entry").ToImmutableDictionary(static each => (string?)each.Attribute("name") ?? "", static each => each.Value, StringComparer.Ordinal));

    public XElement ToXml() => new(
        "ring",
        Mark is null ? null : new XAttribute("mark", Mark),
        Entries.Select(static entry => new XElement("entry", new XAttribute("name", entry.Key), entry.Value)));

    public bool IsSameAs(KeyRingSnapshot other) => Mark == other.Mark && Entries.Count == other.Entries.Count && Entries.All(other.Entries.Contains);
}
