// Takes the same arguments as Gossip.SiloProgram, whose first one names the application.
await Gossip.SiloProgram.Twins.TwinProgram.RunAsync(args[1..]);
