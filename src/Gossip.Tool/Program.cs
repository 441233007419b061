using Gossip.Tool;

using var interrupts = new Interrupts();
UnixProcess.TakeOverChildren();
return await GossipCommand.RunAsync(args, Terminal.FromConsole(), interrupts);
