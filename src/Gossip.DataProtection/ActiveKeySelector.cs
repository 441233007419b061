using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.KeyManagement.Internal;
using Microsoft.AspNetCore.DataProtection.XmlEncryption;
using Microsoft.Extensions.Logging;

namespace Gossip.DataProtection;

/// <summary>Chooses the keys that may protect new data. Applications that share a ring can differ in how they encrypt its keys.</summary>
internal sealed class ActiveKeySelector(IDefaultKeyResolver resolver, StoreRepository repository, KeyManagementOptions options, ILogger logger)
    : IDefaultKeyResolver
{
    /// <summary>ASP.NET Core marks each secret with this attribute, which is visible only while the secret is not encrypted.</summary>
    private static readonly XName PlainSecret = XName.Get("requiresEncryption", "http://schemas.asp.net/2015/03/dataProtection");

    /// <summary>Keeps revoked keys in the list, because ASP.NET Core replaces a revoked key instead of returning to an older one.</summary>
    public DefaultKeyResolution ResolveDefaultKeyPolicy(DateTimeOffset now, IEnumerable<IKey> allKeys) =>
        resolver.ResolveDefaultKeyPolicy(now, [.. allKeys.Where(key => key.IsRevoked || CanProtect(key))]);

    public bool CanProtect(IKey key)
    {
        try
        {
            if (key.IsRevoked)
            {
                return false;
            }

            var allowsPlainKeys = options.XmlEncryptor is null or NullXmlEncryptor;
            return (allowsPlainKeys || IsEncrypted(key)) && key.CreateEncryptor() is not null;
        }
        catch (Exception e)
        {
            KeyLog.Unreadable(logger, key.KeyId, e);
            return false;
        }
    }

    private bool IsEncrypted(IKey key) => !repository.GetAllElements()
        .Where(element => Guid.TryParse((string?)element.Attribute("id"), out var id) && id == key.KeyId).Descendants().Attributes(PlainSecret).Any();
}
