// The program of all tests that start silos as processes: the APPLICATION, and then its own arguments.
using Gossip.SiloProgram.Shop;
using Gossip.SiloProgram.Streams;
using Gossip.SiloProgram.Survey;
#if !PAST
using Gossip.SiloProgram.Local;
using Gossip.SiloProgram.Table;
using Gossip.SiloProgram.Twins;
#endif
using Gossip.SiloProgram.Values;

await (args[0] switch
{
    ShopProtocol.Application => ShopProgram.RunAsync(args[1..]),
    StreamProtocol.Application => StreamProgram.RunAsync(args[1], args[2..]),
    SurveyProtocol.Application => SurveyProgram.RunAsync(args[1]),
    ValuesProtocol.Application => ValuesProgram.RunAsync(args[1]),
#if !PAST
    Protocol.Application => TwinProgram.RunAsync(args[1..]),
    TableProtocol.Application => TableProgram.RunAsync(args[1]),
    "local" => LocalProgram.RunAsync(args[1], args[2..]),
#endif
    _ => throw new ArgumentException($"There is no application '{args[0]}'."),
});
