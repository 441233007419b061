using Gossip.Tool;

using var interrupts = new Interrupts();
return await GossipCommand.RunAsync(args, Terminal.FromConsole(), interrupts);
