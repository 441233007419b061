using System.Security.Cryptography;
using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection.Repositories;

namespace Gossip.DataProtection;

/// <summary>Keeps each key and each revocation as an entry of the store. ASP.NET Core's interface is synchronous, so the calls block.</summary>
internal sealed class StoreRepository(IGossipStore store) : IDeletableXmlRepository
{
    public const string Prefix = "data-protection/";

    private const int RandomNameLength = 32;

    /// <summary>ASP.NET Core gives the element of a key this name.</summary>
    public bool HasKey(Guid id) => store.GetAsync($"{Prefix}key-{id:D}").GetAwaiter().GetResult() is not null;

    public IReadOnlyCollection<XElement> GetAllElements() => [.. List().Select(static stored => stored.Element)];

    /// <summary>Never overwrites: two revocations can have the same name.</summary>
    public void StoreElement(XElement element, string friendlyName)
    {
        ArgumentNullException.ThrowIfNull(element);
        var (name, text) = (Prefix + friendlyName, element.ToString(SaveOptions.DisableFormatting));
        while (store.SetAsync(name, text, new SetOptions { IfAbsent = true }).GetAwaiter().GetResult() is null)
        {
            name = $"{Prefix}{friendlyName}-{RandomNumberGenerator.GetHexString(RandomNameLength)}";
        }
    }

    public bool DeleteElements(Action<IReadOnlyCollection<IDeletableElement>> chooseElements)
    {
        ArgumentNullException.ThrowIfNull(chooseElements);
        var elements = List();
        chooseElements(elements);
        foreach (var chosen in elements.Where(static stored => stored.DeletionOrder is not null).OrderBy(static stored => stored.DeletionOrder))
        {
            store.DeleteAsync(chosen.Name).GetAwaiter().GetResult();
        }

        return true;
    }

    private List<Stored> List() =>
        [.. store.ListAsync(Prefix).GetAwaiter().GetResult().Select(static entry => new Stored(entry.Key, XElement.Parse(entry.ReadText())))];

    private sealed record Stored(string Name, XElement Element) : IDeletableElement
    {
        public int? DeletionOrder { get; set; }
    }
}
