namespace Node;

internal interface IAlarmGrain : IGrainWithStringKey
{
    Task SetAsync();
}

/// <summary>Records its key in its silo's inbox whenever its reminder fires.</summary>
internal sealed class AlarmGrain(Inbox inbox) : Grain, IAlarmGrain, IRemindable
{
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(2);

    public Task SetAsync() => this.RegisterOrUpdateReminder("ring", Period, Period);

    public async Task ReceiveReminder(string reminderName, TickStatus status) => await inbox.RecordAsync(this.GetPrimaryKeyString());
}
