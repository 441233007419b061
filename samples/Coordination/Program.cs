// Leaders, locks, the store and the table. Each part has its own file, and starts its own cluster.
//
//   dotnet run --project samples/Coordination            all parts
//   dotnet run --project samples/Coordination -- locks   one part

using Coordination;
using Samples;

// Three parts need processes to kill, so they start copies of this program with these arguments.
switch (args)
{
    case [var name, nameof(Leader), var clusterName, var seed]:
        await Leader.RunHostAsync(name, clusterName, seed);
        return 0;
    case [_, nameof(Locks), var clusterName, var seed]:
        await Locks.RunHolderAsync(clusterName, seed);
        return 0;
    case [var name, nameof(Store), var clusterName, var seed]:
        await Store.RunServiceAsync(name, clusterName, seed);
        return 0;
}

return await Parts.RunAsync(
    args,
    new Part("leader", Leader.RunAsync),
    new Part("locks", Locks.RunAsync),
    new Part("store", Store.RunAsync),
    new Part("backup", Backup.RunAsync),
    new Part("table", Table.RunAsync));
