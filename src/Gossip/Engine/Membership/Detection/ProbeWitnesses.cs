using Gossip.Wire;

namespace Gossip.Engine;

/// <summary>
/// Asks further members (witnesses) to ping the target of a probe that is about to fail. Behind a firewall that rejects connections, a suspected member looks
/// like an ended process, and the few helpers can miss the members that still reach it. The probe's deadline stays, so a crash is found no later.
/// </summary>
internal sealed class ProbeWitnesses(EngineContext context, List<Probe> probes)
{
    private const int MaxWitnesses = 32;

    /// <summary>The number of probes that may have witnesses at once. After many crashes, more would fill each <see cref="ProbeRelay"/>.</summary>
    private const int MaxProbes = 3;

    /// <summary>Chooses the witnesses of a probe and asks them, unless that has happened.</summary>
    public void Ask(Probe probe)
    {
        if (probe.Witnesses.Count > 0 || probe.Target.State != MemberState.Alive || probes.Count(static other => other.Witnesses.Count > 0) >= MaxProbes)
        {
            return;
        }

        var slots = context.Table.SlotCount;
        var start = (int)(probe.Sequence % (ulong)slots); // differs between nodes, which spreads the load
        for (var i = 0; i < slots && probe.Witnesses.Count < MaxWitnesses; i++)
        {
            if (context.Table[(start + i) % slots] is { IsPresent: true, Slot: not MemberTable.LocalSlot } witness && witness != probe.Target)
            {
                probe.Witnesses.Add(witness.Id);
                if (probe.IndexOfHelper(witness.Id) < 0)
                {
                    Send(probe, witness, probe.Target.Traits);
                }
            }
        }
    }

    /// <summary>Has the witnesses try their connections too, because a firewall usually spares those that are open or that the target has dialled.</summary>
    public void AskForStreams(Probe probe)
    {
        Ask(probe);
        var traits = probe.Target.Traits | MemberTraits.StreamOnly;
        foreach (var id in probe.Witnesses)
        {
            if (traits != probe.Target.Traits && context.Table.TryFind(id, out var witness))
            {
                Send(probe, witness, traits);
            }
        }
    }

    private void Send(Probe probe, Member witness, MemberTraits traits)
    {
        var writer = context.Packets.BeginDatagram();
        new ProbeMessage { Sequence = probe.Sequence, Target = probe.Instance, Endpoint = probe.Target.Endpoint, Traits = traits }
            .Write(ref writer, MessageKind.PingRequest);
        context.Packets.SendTo(ref writer, witness);
        context.Packets.AllowBypass(witness);
    }
}
