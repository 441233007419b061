using System.Collections.Concurrent;

namespace Gossip.Compatibility;

/// <summary>A message to a tag or a topic.</summary>
public sealed record Note(string Text);

/// <summary>A request.</summary>
public sealed record Question(string Text);

/// <summary>The reply.</summary>
public sealed record Answer(string Text);

/// <summary>A node in a process of its own: each line of input is an order, and each gets one line of output.</summary>
public static class OrderedNode
{
    /// <summary>The tag of every node of this program.</summary>
    public const string Tag = "released";

    /// <summary>Registers the messages, under the same numbers on both sides.</summary>
    public static void Register(MessageTypeRegistry types)
    {
        ArgumentNullException.ThrowIfNull(types);
        types.Register<Note>(300);
        types.Register<Question>(301);
        types.Register<Answer>(302);
        types.Register<Visit>(303);
        types.AddCodec(new Tests.Messaging.StandInForOrleans());
    }

    /// <summary>Runs until the input ends.</summary>
    /// <param name="cluster">The cluster's name.</param>
    /// <param name="key">Seals all traffic; empty: nothing does.</param>
    /// <param name="seeds">Other nodes; without any this one makes the table.</param>
    /// <param name="isClient">Whether the node is a client.</param>
    /// <param name="configure">Sets further options.</param>
    public static async Task RunAsync(string cluster, string key, string[] seeds, bool isClient = false, Action<GossipOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(seeds);
        var options = new GossipOptions
        {
            ClusterName = cluster,
            Client = isClient,
            BindAddress = "127.0.0.1:0",
            Profile = Enum.Parse<GossipProfile>(Environment.GetEnvironmentVariable("GOSSIP_TEST_PROFILE") ?? nameof(GossipProfile.Local)),
            Tags = { Tag },
            Table = new TableOptions { Founding = seeds.Length == 0 ? TableFounding.Single : TableFounding.Never },
        };
        foreach (var seed in seeds)
        {
            options.Seeds.Add(seed);
        }

        if (key.Length > 0)
        {
            options.EncryptionKeys.Add(key);
        }

        configure?.Invoke(options);
        Register(options.MessageTypes);
        ConcurrentQueue<string> heard = [];
        await using var node = await GossipNode.StartAsync(options);
        using var notes = node.Messages.Handle<Note>((note, _, _) => Hear(note));
        using var questions = node.Messages.HandleRequest<Question, Answer>((question, _, _) => ValueTask.FromResult(new Answer("released: " + question.Text)));
        using var visits = node.Messages.HandleRequest<Visit, Visit>((visit, _, _) => ValueTask.FromResult(visit));
        await using var topic = isClient ? null : await node.Topics.SubscribeAsync<Note>("news.*", (note, _, _) => Hear(note));
        Console.WriteLine($"{node.Id} {node.View.Local.Address}");
        while (await Console.In.ReadLineAsync() is { } line)
        {
            Console.WriteLine(await ObeyAsync(line.Split(' ')));
        }

        ValueTask Hear(Note note)
        {
            heard.Enqueue(note.Text);
            return default;
        }

        async Task<string> PostAsync(Target target, string text) =>
            (await node.Messages.SendAsync(target, new Note(text), new SendOptions { Delivery = Delivery.BestEffort })).ToString();

        async Task<string> ClearAsync()
        {
            await node.Table.DeleteAllAsync();
            return "cleared";
        }

        async Task<string> ObeyAsync(string[] order)
        {
            try
            {
                return order switch
                {
                    ["see"] => string.Join(' ', node.View.InState(MemberState.Alive).Select(member => $"{member.Id}:{string.Join(',', member.Tags)}")),
                    ["send", var tag, var text] => (await node.Messages.SendAsync(Target.Tag(tag), new Note(text))).ToString(),
                    ["post", var id, var text] => await PostAsync(Target.Node(NodeId.Parse(id)), text),
                    ["broadcast", var text] => await PostAsync(Target.All, text),
                    ["streams"] => string.Join(' ', node.View.Members.Where(member => member.TcpOnly).Select(member => member.Id)),
                    ["heard"] => string.Join(' ', heard),
                    ["ask", var id, var text] => (await node.Messages.RequestAsync<Question, Answer>(NodeId.Parse(id), new Question(text))).Text,
                    ["publish", var topic, var text] => (await node.Topics.PublishAsync(topic, new Note(text))).Succeeded.ToString(),
                    ["insert", var key] => (await node.Table.InsertRowAsync(key, new byte[] { 1 }, (await node.Table.ReadAllAsync()).Version)).ToString(),
                    ["keys"] => string.Join(' ', (await node.Table.ReadAllAsync()).Rows.Select(row => row.Key)),
                    ["clear"] => await ClearAsync(),
                    ["stop"] => await StopAsync(node),
                    ["set", var key, var text] => $"{await node.Store.SetAsync(key, text) is not null}",
                    ["get", var key] => (await node.Store.GetAsync(key))?.ReadText() ?? "none",
                    ["voters"] => $"{(await node.GetCoordinationStatusAsync())?.Voters.Length}",
                    ["note", var key] => (await node.Store.GetAsync(key))!.Read<Note>().Text,
                    ["lock", var name] => $"{(await node.Locks.TryAcquireAsync(name))?.Token}",
                    _ => "unknown order",
                };
            }
            catch (GossipException e)
            {
                return $"{e.GetType().Name}: {e.Message.ReplaceLineEndings(" ")}";
            }
        }
    }

    private static async Task<string> StopAsync(GossipNode node)
    {
        await node.StopAsync();
        return "stopped";
    }
}
