namespace Orleans.Clustering.Gossip;

/// <summary>The grain on whose behalf the running code sends a message. The receivers' filters see it as the source of their call.</summary>
internal sealed class SendingGrain(GrainId id)
{
    private static readonly AsyncLocal<SendingGrain?> Ambient = new();

    /// <summary>Grains that have sent, by their hash codes, so that a busy one encodes its <see cref="Header"/> once.</summary>
    private static readonly SendingGrain?[] Recent = new SendingGrain?[1024];

    public static SendingGrain? Current => Ambient.Value;

    public GrainId Id => id;

    /// <summary>The value of the <see cref="RequestContextHeader"/> while the grain's context is empty, once it is known.</summary>
    public string? Header { get; set; }

    /// <summary>Names the sender. A client is no grain. Call it in an async method, whose end undoes it.</summary>
    public static void Enter(GrainId? sender) => Ambient.Value = sender is { } grain && !grain.IsClient() ? Of(grain) : null;

    private static SendingGrain Of(GrainId grain)
    {
        var index = (uint)grain.GetHashCode() % Recent.Length;
        if (Recent[index] is { } recent && recent.Id == grain)
        {
            return recent;
        }

        return Recent[index] = new(grain);
    }
}
