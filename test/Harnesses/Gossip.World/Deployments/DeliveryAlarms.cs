using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.World;

/// <summary>Datagrams keep a silo alive while no connection reaches it. The sender's health check and log must name it, and must recover.</summary>
internal sealed class DeliveryAlarms(Deployment cluster)
{
    private const int Quick = 214;
    private const int Hanging = 215;
    private const int RaisedEvent = 430;
    private const int EndedEvent = 431;

    private NodeProcess Sender => cluster[0].Process;

    private NodeProcess Silo => cluster[1].Process;

    private NodeNetwork Network => cluster.World.Network;

    public async Task PlayAsync()
    {
        cluster.IsIdle = true;
        Silo.Node.Messages.Handle(Quick, static (_, _) => default);
        Silo.Node.Messages.Handle(Hanging, async (_, _) => await Silo.PassAsync(30));
        await SendAsync(Hanging, times: 4);
        await DemandAsync("after timeouts in a handler", isNamed: false);

        BlockConnections();
        await SendAsync(Quick, times: 1);
        await DemandAsync("after one failure", isNamed: false);
        await SendAsync(Quick, times: 3);
        await DemandAsync("after four failures", isNamed: true, RaisedEvent);

        Network.RemoveWalls();
        await SendAsync(Quick, times: 2);
        await DemandAsync("after a success", isNamed: false, RaisedEvent, EndedEvent);

        BlockConnections();
        await SendAsync(Quick, times: 3);
        await cluster.World.PassAsync(240); // the lane keeps dialling for minutes
        await DemandAsync("after the last attempt", isNamed: false, RaisedEvent, EndedEvent, RaisedEvent);
        Network.RemoveWalls();
    }

    private void BlockConnections()
    {
        Network.Wall(Sender.Machine, Silo.Machine);
        Network.Wall(Silo.Machine, Sender.Machine);
    }

    private async Task SendAsync(int type, int times)
    {
        for (var i = 0; i < times; i++)
        {
            await Sender.Node.Messages.SendAsync(Target.Node(Silo.Node.Id), type, MessagePayload.Empty, new SendOptions { Timeout = TimeSpan.FromSeconds(5) });
        }
    }

    private async Task DemandAsync(string moment, bool isNamed, params int[] events)
    {
        var health = await Sender.CheckHealthAsync();
        var names = health.Description!.Contains($"Messages to silo {Network.AddressOf(Silo.Machine).ToIPAddress()}:11111@1", StringComparison.Ordinal);
        var logged = Sender.Logged.FindAll(static id => id is RaisedEvent or EndedEvent);
        if (names != isNamed || (isNamed && health.Status != HealthStatus.Degraded) || !logged.SequenceEqual(events))
        {
            throw new ViolationException(
                "alarm", $"{moment}, the log has [{string.Join(", ", logged)}], and the node is {health.Status}: {health.Description}");
        }
    }
}
