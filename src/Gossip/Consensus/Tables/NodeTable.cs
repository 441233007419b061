using System.Text;
using System.Text.Json.Nodes;
using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Wire;

namespace Gossip.Tables;

/// <summary>The replicated table of a running node: the register that holds it, and the client that users call.</summary>
internal sealed record NodeTable(RegisterHost Agreement, TableClient Client)
{
    /// <summary>Whether the node's replica had records from an earlier run.</summary>
    public bool IsRestored { get; private init; }

    /// <summary>The table that those records name, or none.</summary>
    public HistoryId StoredHistoryId { get; private init; }

    public static RegisterRole Role { get; } = new(
        "table",
        "table",
        static state => ((TableState)state).SizeInBytes,
        new RegisterGossipKeys("agreement", TableMetadataKeys.Version),
        MessageKind.AcceptorRequest,
        static (message, mayHaveHappened) => new TableUnavailableException(message, mayHaveHappened),
        static message => new TableSupersededException(message, remedy: ""), // the message has one
        new RegisterExport(".json", static (state, path, _) => ExportAsync((TableState)state, path)));

    /// <summary>Opens the node's replica of the table. <paramref name="random"/> gives the id of a new replica, and the seed of the engine.</summary>
    public static async Task<NodeTable> OpenAsync(
        INodeContext node, TableOptions options, RegisterSettings settings, BootstrapPlan bootstrap, SeededRandom random, CancellationToken cancellationToken)
    {
        var id = random.NextGuid();
        if (bootstrap.Mode.Proof == LossProof.Unlisted && settings.DataDirectory is null)
        {
            id = UnlistedVoters.Mark(id);
        }

        var role = Role with { Name = settings.TableName };
        var storage = await settings.OpenStorageAsync(node, role, settings.DataDirectory, id, id, TableFormat.Instance, cancellationToken)
            .ConfigureAwait(false);
        var stored = storage.Recovered?.CreateCheckpoint();
        var setup = settings.CreateSetup(node, storage, TableFormat.Instance, bootstrap, random.NextUInt64()) with { Name = role.Name };
        var register = new RegisterHost(node, role, setup, storage, settings.Metrics);
        return new NodeTable(register, new TableClient(register, node, options))
        {
            IsRestored = stored is not null,
            StoredHistoryId = stored?.HistoryId ?? default,
        };
    }

    /// <summary>Writes the rows as one JSON object, with their values in Base64.</summary>
    private static Task ExportAsync(TableState table, string path)
    {
        var rows = new JsonObject(table.Rows.Select(static row => KeyValuePair.Create(row.Key, (JsonNode?)Convert.ToBase64String(row.Value.Value.Span))));
        DurableFile.Write(Path.GetDirectoryName(path)!, Path.GetFileName(path), Encoding.UTF8.GetBytes(rows.ToString()));
        return Task.CompletedTask;
    }
}
