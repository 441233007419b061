using System.Globalization;

namespace Node;

/// <summary>
/// Also runs the node as an Orleans silo, if the variable Silo is true. Set Orleans__ClusterId and Orleans__ServiceId as well. The silo uses the same
/// gossip node, with the same options. With Reminders=true, the silos keep reminders in their store.
/// </summary>
internal static class SiloRole
{
    public static void Add(WebApplicationBuilder builder)
    {
        if (!IsWanted(builder.Configuration))
        {
            return;
        }

        builder.UseOrleans(silo =>
        {
            Environment.SetEnvironmentVariable("GOSSIP_TEST_PAUSE_LIMIT", "00:00:06"); // as Orleans.Gossip.Testcontainers does
            silo.UseGossipClustering();
            silo.AddGossipHandler<SiloNoteHandler>();
            if (builder.Configuration["IdInCode"] is { } id)
            {
                silo.Configure<Orleans.Configuration.ClusterOptions>(options => options.ClusterId = id);
            }

            if (builder.Configuration.GetValue<TimeSpan?>("FailStartupAfter") is { } delay)
            {
                silo.AddStartupTask(async (_, token) =>
                {
                    await Task.Delay(delay, token);
                    throw new InvalidOperationException("The startup task has failed.");
                });
            }

            if (builder.Configuration.GetValue<bool>("Reminders"))
            {
                silo.UseGossipReminders();
                silo.Configure<ReminderOptions>(static options => options.MinimumReminderPeriod = AlarmGrain.Period);
            }

#pragma warning disable ORLEANSEXP003 // Orleans marks this grain directory as experimental
            silo.AddDistributedGrainDirectory();
#pragma warning restore ORLEANSEXP003
        });
    }

    public static void Map(WebApplication app)
    {
        if (!IsWanted(app.Configuration))
        {
            return;
        }

        app.MapGet("/silos", static (IClusterMembershipService membership) =>
            membership.CurrentSnapshot.Members.Values.Select(static member => new SiloReport(member.SiloAddress.ToParsableString(), member.Status.ToString())));
        app.MapPost("/remind", static (string name, IGrainFactory grains) => grains.GetGrain<IAlarmGrain>(name).SetAsync());
        app.MapPost("/call", static async (long key, IGrainFactory grains) => new CallReport(key, await grains.GetGrain<IPlaceGrain>(key).WhereAsync()));
    }

    private static bool IsWanted(IConfiguration configuration) => configuration.GetValue<bool>("Silo");
}

/// <inheritdoc cref="IPlaceGrain"/>
internal sealed class PlaceGrain(ILocalSiloDetails silo) : Grain, IPlaceGrain
{
    private readonly Guid _activation = Guid.NewGuid();

    /// <inheritdoc/>
    public Task<string> WhereAsync() => Task.FromResult(string.Create(CultureInfo.InvariantCulture, $"{silo.SiloAddress.ToParsableString()} {_activation}"));
}
