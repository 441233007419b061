// Hosts, membership events, groups and health checks. Each part has its own file, and starts its own cluster.
//
//   dotnet run --project samples/Members             all parts
//   dotnet run --project samples/Members -- events   one part
//   dotnet run --project samples/Members -- --stay   the host of Basic.cs until Ctrl+C; start it in several terminals

using Members;
using Samples;

if (args is ["--stay", .. var settings])
{
    await Basic.StayAsync(settings);
    return 0;
}

return await Parts.RunAsync(
    args,
    new Part("basic", Basic.RunAsync),
    new Part("events", Events.RunAsync),
    new Part("groups", Groups.RunAsync),
    new Part("health", Health.RunAsync));
