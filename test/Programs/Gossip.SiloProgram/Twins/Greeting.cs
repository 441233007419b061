namespace Gossip.SiloProgram.Twins;

[GenerateSerializer]
public sealed record Greeting(int Round);

public sealed class GreetingHandler : IMessageHandler<Greeting>
{
    public ValueTask HandleAsync(Greeting message, MessageContext context, CancellationToken cancellationToken) => ValueTask.CompletedTask;
}
