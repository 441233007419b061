using System.CommandLine;
using Gossip.Silos;

namespace Gossip.Tool;

/// <summary>The verbs that cordon a silo and lift its cordon.</summary>
internal static class CordonVerbs
{
    public static Command Cordon() =>
        Create("cordon", "Stop placing new grains on a silo, if it allows that. Its existing grains stay.", isCordoned: true);

    public static Command Uncordon() => Create("uncordon", "Let a silo accept new grains again, and cancel its drain.", isCordoned: false);

    private static Verb Create(string verb, string description, bool isCordoned)
    {
        var name = CommandTarget.CreateArgument();
        return new Verb(verb, description, call => RunAsync(call, call.Get(name), isCordoned), $"gossip silos {verb} web-3") { name };
    }

    private static async Task<int> RunAsync(VerbContext call, string name, bool isCordoned)
    {
        var silo = await CommandTarget.FindAsync(call, name);
        try
        {
            await silo.Orders.GiveAsync(isCordoned ? SiloCommandKind.Cordon : SiloCommandKind.Uncordon, call.Token);
        }
        catch (SiloCommandException e)
        {
            throw CommandTarget.ToToolException(e);
        }

        await silo.WaitForGossipAsync(state => state is not null == isCordoned, call.Token);
        call.Output.Line(new SiloCordoned(silo.Address, isCordoned), isCordoned ? $"{name} is cordoned." : $"{name} accepts new grains.");
        return ExitCode.Success;
    }
}
