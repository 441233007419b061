// Compiles in the source of any released version, so it uses only what every version has. See README.md.
//
//   node CLUSTER KEY [SEED]   a node that takes its orders line by line; it ends with its input
//   client CLUSTER KEY SEED   the same as a client
//   tables FOLDER             writes data directories of the table, as text
//   packets TESTS.DLL         prints the golden packets of that version's own tests, as text

using Gossip.Compatibility;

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
    default:
        Console.Error.WriteLine("node CLUSTER KEY [SEED] | client CLUSTER KEY SEED | tables FOLDER | packets TESTS.DLL");
        return 2;
}
