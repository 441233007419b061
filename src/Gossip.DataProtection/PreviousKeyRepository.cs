using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Microsoft.Extensions.Logging;

namespace Gossip.DataProtection;

/// <summary>The repository that was configured before <c>PersistKeysToGossip</c>. Instances that have not moved yet still use it.</summary>
internal sealed class PreviousKeyRepository(IXmlRepository repository, ILogger logger)
{
    private volatile ImmutableDictionary<string, string> _entries = KeyRingSnapshot.Empty.Entries;

    public ImmutableDictionary<string, string> Entries => _entries;

    public string Name => repository.GetType().Name;

    /// <summary>Renews <see cref="Entries"/>, or returns the failure.</summary>
    public Exception? Read() => Try(() => _entries = KeyRingSnapshot.Empty.Entries.SetItems(repository.GetAllElements().Select(ToEntry)));

    public void Write(XElement element, string name) => _ = Try(() => repository.StoreElement(element, name));

    /// <summary>All instances must choose the same name, because ASP.NET Core refuses a ring that has a key twice.</summary>
    private static KeyValuePair<string, string> ToEntry(XElement element)
    {
        var text = element.ToString(SaveOptions.DisableFormatting);
        return element.Name.LocalName == "key" && (Guid?)element.Attribute("id") is { } id
            ? new(StoredKeys.NameOf(id), text)
            : new($"{element.Name.LocalName}-{Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(text)))}", text);
    }

    private Exception? Try(Action action)
    {
        try
        {
            action();
            return null;
        }
        catch (Exception e)
        {
            KeyLog.FormerFailed(logger, Name, e);
            return e;
        }
    }
}
