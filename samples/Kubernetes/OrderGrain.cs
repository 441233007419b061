namespace KubernetesSilo;

internal interface IOrderGrain : IGrainWithIntegerKey
{
    Task RemindAsync();
}

/// <summary>An order that prints a line each minute, on the silo that hosts it.</summary>
internal sealed class OrderGrain : Grain, IOrderGrain, IRemindable
{
    public Task RemindAsync() => this.RegisterOrUpdateReminder("payment", TimeSpan.FromSeconds(5), TimeSpan.FromMinutes(1));

    public Task ReceiveReminder(string reminderName, TickStatus status) => Console.Out.WriteLineAsync($"Order {this.GetPrimaryKeyLong()} awaits its payment.");
}
