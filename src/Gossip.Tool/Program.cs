using Gossip.Tool;

using var interrupts = new CtrlCHandler();
UnixProcess.TakeOverChildren();
return await GossipCommand.RunAsync(args, Terminal.FromConsole(), interrupts);
