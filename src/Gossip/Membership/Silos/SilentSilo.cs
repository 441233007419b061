using System.Collections.Immutable;
using System.Globalization;
using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Silos;

/// <summary>A silo that gossip calls dead, while Orleans lists it as active. The log, failed calls, health, the tool and the dashboard all quote it.</summary>
/// <param name="Address">The address by which Orleans knows the silo.</param>
/// <param name="Node">The name of its node.</param>
/// <param name="Seconds">How long it has been silent.</param>
[WireMessage]
internal sealed partial record SilentSilo(
    [Field(1, MaxBytes = SilentSilo.MaxTextBytes)] string Address = "",
    [Field(2, MaxBytes = SilentSilo.MaxTextBytes)] string Node = "",
    [Field(3)] int Seconds = 0)
{
    /// <summary>The part of the sentence by which a sender recognises its cause.</summary>
    public const string Mark = "but Orleans still lists it as active";

    private const int MaxTextLength = 128;
    private const int MaxTextBytes = 1024;

    public static SilentSilo Of(ClusterMember silo, DateTimeOffset now) => new(
        UntrustedText.Clean(SiloMetadata.AddressOf(silo), MaxTextLength),
        UntrustedText.Clean(silo.Name, MaxTextLength),
        (int)Math.Clamp((now - (silo.SilentSince ?? now)).TotalSeconds, 1, int.MaxValue));

    public override string ToString()
    {
        var machine = Address[..Math.Max(0, Address.LastIndexOf(':'))];
        var sentence = string.Create(
            CultureInfo.InvariantCulture,
            $"The silo {Address} (node {Node}) has been silent for {Seconds} s, {Mark}: check the machine {machine}, "
            + $"and the path from here to its gossip port, or see DeathVotes, which ends the silos of a lost machine sooner.");
        return UntrustedText.Clean(sentence, int.MaxValue);
    }
}

/// <summary>A silo's answer to a node that does not know Orleans' membership.</summary>
[WireMessage]
internal sealed partial record SilentSilos([Field(1, MaxCount = SilentSilos.MaxCount)] ImmutableArray<SilentSilo> Silos)
{
    public const int MaxCount = 256;
}
