using Gossip.Engine;
using Gossip.Silos;

namespace Gossip.Messaging;

/// <summary>The part of a <see cref="Codecs.PayloadBundle"/> that a peer gets.</summary>
internal enum ReadableForm
{
    Common,
    Single,
    Bundle,
}

/// <summary>Finds the form of a payload that a peer reads. Only older releases need another one than the bundle.</summary>
internal static class ReadableForms
{
    /// <summary>Whether a member is a silo that reads Orleans' form, but no bundle.</summary>
    public static bool IsSiloWithSingleForm(ClusterMember member) => member.Capabilities.ExpectsSingleForm && SiloMetadata.AddressOf(member) is not null;

    public static ReadableForm OfMember(ClusterMember member)
    {
        if (member.Capabilities.ReadsBothForms)
        {
            return ReadableForm.Bundle;
        }

        return IsSiloWithSingleForm(member) ? ReadableForm.Single : ReadableForm.Common;
    }

    public static ReadableForm OfClient(PeerCapabilities client)
    {
        if (client.ReadsBothForms)
        {
            return ReadableForm.Bundle;
        }

        // Such a client does not show whether it has Orleans, so it gets what its own version sends.
        return client.ExpectsSingleForm ? ReadableForm.Single : ReadableForm.Common;
    }
}
