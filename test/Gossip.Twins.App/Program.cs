// One process of the twin test: ROLE, and then its settings.
using Gossip.Twins.App;

var settings = args[1..];
switch (Enum.Parse<Role>(args[0]))
{
    case Role.Silo:
        await new Application([Hosts.CreateSilo(settings)]).RunAsync();
        break;
    case Role.Clients:
        await new Application([.. Enumerable.Range(0, Protocol.Clients).Select(_ => Hosts.CreateClient(settings))]).RunAsync();
        break;
    case Role.Sidecar:
        await Sidecar.RunAsync();
        break;
}
