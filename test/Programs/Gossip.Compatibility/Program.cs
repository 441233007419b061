using Gossip.Compatibility;

// Compiles in the source of the last release too. See README.md.
//
//   node CLUSTER KEY [SEED]   a node that takes its orders line by line; it ends with its input
//   client CLUSTER KEY SEED   the same as a client
//   pod CLUSTER FILE          a node whose seeds file lists all nodes
//   tables FOLDER             writes data directories of the table, as text
//   packets TESTS.DLL         prints the golden packets of that version's own tests, as text
//
// With -p:Silo=true:
//
//   fill DIRECTORY            fills a silo's new store, and prints its contents and its files, as text
//   large DIRECTORY           the same with a large store
//   values DIRECTORY          the same with values in Orleans' format and cookie keys
//   backup DIRECTORY          prints the contents of a silo's new store and its backup, as text
//   events DIRECTORY          prints a backup and the files of a store with undelivered events, as text
switch (args)
{
    case ["node", var cluster, var key, .. var seeds]:
        await OrderedNode.RunAsync(cluster, key, seeds);
        return 0;
    case ["client", var cluster, var key, .. var seeds]:
        await OrderedNode.RunAsync(cluster, key, seeds, isClient: true);
        return 0;
    case ["tables", var folder]:
        await StoredTables.WriteAsync(folder);
        return 0;
    case ["packets", var tests]:
        GoldenBytes.Print(tests);
        return 0;
    case ["pod", var cluster, var list]:
        await OrderedNode.RunAsync(cluster, key: "", seeds: [], configure: options =>
            (options.SeedsFile, options.SeedsListAllNodes, options.Table, options.Profile) = (list, true, new(), Gossip.GossipProfile.Lan));
        return 0;
#if SILO
    case ["fill", var directory]:
        Console.WriteLine(string.Join('\n', await StoredSilo.WriteAsync(directory)));
        return 0;
    case ["large", var directory]:
        Console.WriteLine(string.Join('\n', await StoredSilo.WriteLargeAsync(directory)));
        return 0;
    case ["backup", var directory]:
        Console.WriteLine(string.Join('\n', await StoredSilo.WriteBackupAsync(directory)));
        return 0;
    case ["values", var directory]:
        Console.WriteLine(string.Join('\n', await StoredValues.WriteAsync(directory)));
        return 0;
    case ["events", var directory]:
        Console.WriteLine(string.Join('\n', await StoredEvents.WriteAsync(directory)));
        return 0;
#endif
    default:
        Console.Error.WriteLine("node CLUSTER KEY [SEED] | client CLUSTER KEY SEED | tables FOLDER | packets TESTS.DLL");
        return 2;
}
