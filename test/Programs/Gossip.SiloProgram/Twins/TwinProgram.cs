namespace Gossip.SiloProgram.Twins;

/// <summary>One process of the twin test.</summary>
internal static class TwinProgram
{
    /// <param name="arguments">The role, and then its settings.</param>
    public static Task RunAsync(string[] arguments)
    {
        var settings = arguments[1..];
        return Enum.Parse<Role>(arguments[0]) switch
        {
            Role.Silo => new Application([Hosts.CreateSilo(settings)]).RunAsync(),
            Role.Clients => new Application([.. Enumerable.Range(0, Protocol.Clients).Select(_ => Hosts.CreateClient(settings))]).RunAsync(),
            _ => Sidecar.RunAsync(),
        };
    }
}
