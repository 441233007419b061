using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using System.Reflection;
using System.Threading.Channels;
using Gossip;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Xunit;
using static Orleans.Clustering.Gossip.Tests.OrleansCodecTests;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>A value must arrive on each way as it does through a grain call.</summary>
[Real]
public sealed class GrainCallOracleTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Values_arrive_as_through_a_grain_call()
    {
        await using var cluster = await SiloCluster.StartAsync(2);
        var (silo, other) = (cluster.Service<GossipNode>(cluster.Test.Silos[0]), cluster.Service<GossipNode>(cluster.Test.Silos[1]));
        var (client, grain) = (cluster.Client.ServiceProvider.GetRequiredService<GossipNode>(), cluster.Client.GetGrain<IResultGrain>(0));
        var (shared, ring) = (new Shape("red"), new Link());
        ring.Next = ring;
        await Awaiting.UntilAsync(() => client.Messages.HostLink.Silos.Count == 2);

        await BothAsync(new DateTime(2026, 7, 1, 0, 30, 0, DateTimeKind.Local));
        await BothAsync(new DateTime(2026, 7, 1, 0, 30, 0, DateTimeKind.Unspecified));
        await BothAsync(new DateTimeOffset(2026, 7, 1, 0, 30, 0, TimeSpan.FromHours(2)));
        await BothAsync((1.50m, double.NaN, new DateOnly(2026, 7, 1), TimeSpan.MinValue, Guid.NewGuid(), (int?)null));
        await BothAsync(new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase) { ["Tea"] = 1 });
        await BothAsync(new HashSet<string>(["Tea"], StringComparer.OrdinalIgnoreCase));
        await BothAsync(new SortedDictionary<string, int>(StringComparer.OrdinalIgnoreCase) { ["b"] = 1, ["A"] = 2 });
        await BothAsync(new ConcurrentDictionary<int, string> { [1] = "tea" });
        await BothAsync(new Dictionary<string, object> { ["count"] = 7, ["id"] = Guid.Empty, ["shape"] = shared });
        await BothAsync(new Stack<int>([1, 2]));
        await BothAsync(ImmutableArray.Create(shared, shared), isStored: false); // the store returns two objects
        await BothAsync<IReadOnlyList<int>>(Enumerable.Range(1, 2).ToArray(), isStored: false); // the store returns a list
        await BothAsync(new[,] { { 1, 2 }, { 3, 4 } });
        await BothAsync<object>((short)7);
        await BothAsync<Shape>(new Circle("red", 2));
        await BothAsync(new Circle("red", 2));
        await BothAsync(ring);
        await BothAsync(Payment.Sample);
        await BothAsync(new Hidden { Text = "kept" });
        await BothAsync(new Login { User = "ann", Password = "hunter2" });
        await BothAsync(new Login { User = "ann", Password = "hunter2", WithoutId = 7 }, isStored: false); // the store keeps it: see StoredValueTests
        await BothAsync((new StoredValueTests.Secret("tea"), DateTime.UnixEpoch.ToLocalTime()), isStored: false);
        await BothAsync((new Uri("a%20b", UriKind.Relative), new Version(1, 2), IPAddress.IPv6Loopback, (SiloStatus)99));
        await BothAsync(cluster.Client.GetGrain<IEchoGrain>(7));

        async Task BothAsync<T>(T value, bool isStored = true)
        {
            await CheckAsync(new Carrying<T>(value), isStored);
            await CheckAsync(new List<Carrying<T>> { new(value) }, isStored);
            await CheckAsync(value, isStored && value is not short); // the store keeps a whole number as text, for increments
        }

        async Task CheckAsync<T>(T value, bool isStored)
        {
            var heard = Channel.CreateUnbounded<T>();
            using IDisposable atSilo = silo.Messages.Handle<T>(Hear), atClient = client.Messages.Handle<T>(Hear);
            using var echo = other.Messages.HandleRequest<T, T>(static (got, _, _) => new(got));
            var patient = new SubscribeOptions { Timeout = Awaiting.Silence };
            await using var subscription = await client.Topics.SubscribeAsync<T>("values", Hear, patient, Token);
            await using var topicEcho = await client.Topics.HandleRequestAsync<T, T>("echo", static (got, _, _) => new(got), patient, Token);
            await silo.Store.SetAsync("value", value, Token);
            var entry = (await client.Store.GetAsync("value", Token))!;
            var expected = Describe(await grain.ReturnAsync(value), []);

            Expect("reply", await client.Messages.RequestAsync<T, T>(other.Id, value, cancellationToken: Token));
            Expect("request to a topic", await silo.Topics.RequestAsync<T, T>("echo", value, cancellationToken: Token));
            await ExpectAsync("message", await other.Messages.SendAsync(Target.All, value, cancellationToken: Token));
            await ExpectAsync("own message", await silo.Messages.SendAsync(Target.Node(silo.Id).IncludingSelf(), value, cancellationToken: Token));
            await ExpectAsync("to clients", await other.Messages.SendAsync(Target.Clients, value, cancellationToken: Token));
            await ExpectAsync("publication", await other.Topics.PublishAsync("values", value, cancellationToken: Token));
            await ExpectAsync("post", client.Messages.TryPost(silo.Id, value));
            if (isStored)
            {
                Expect("store", entry.Read<T>());
                Expect("entry from a grain", (await grain.ReturnAsync(entry)).Read<T>());
            }

            ValueTask Hear(T got, MessageContext context, CancellationToken token) => heard.Writer.WriteAsync(got, token);

            void Expect(string way, T got) => Assert.True(expected == Describe(got, []), $"{way}:\n{Describe(got, [])}\ngrain call:\n{expected}");

            async Task ExpectAsync(string way, object result)
            {
                Assert.True(
                    result is true or SendResult { Succeeded: true } or PublishResult { Succeeded: true, IsEmpty: false },
                    $"{way} of {typeof(T)}: {result}");
                Expect(way, await heard.NextAsync());
            }
        }
    }

    [Fact]
    public async Task Worker_gets_replies_by_name_and_its_error_gives_the_sender_the_line_to_add()
    {
        await using var cluster = new LocalCluster();
        var silo = await cluster.AddAsync(static options => options.MessageTypes.AddCodec(new OrleansCodec(ValueNode.OrleansServices)));
        var worker = await cluster.AddAsync();
        silo.Messages.HandleRequest<string, Circle>(static (color, _, _) => new(new Circle(color, 2)));
        silo.Messages.HandleRequest<int, Carrying<object>>(static (count, _, _) => new(new Carrying<object>(count)));
        worker.Messages.Handle<Circle>(static (_, _, _) => default);
        await cluster.FormedAsync();

        var reply = await worker.Messages.RequestAsync<string, Circle>(silo.Id, "red", cancellationToken: Token);
        var result = await silo.Messages.SendAsync(Target.Node(worker.Id), reply, cancellationToken: Token);

        Assert.Equal(new Circle("red", 2), reply);
        Assert.Equal(7, (await worker.Messages.RequestAsync<int, Carrying<object>>(silo.Id, 7, cancellationToken: Token)).Value);
        Assert.Contains(
            $"options.MessageTypes.Register<Circle>(MessageTypeNumber.FromName(\"{typeof(Circle).FullName}\"), MessagePackCodec.Default);",
            Assert.Single(result.Targets).Error,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Error_of_a_worker_keeps_the_name_that_it_has_registered()
    {
        await using var cluster = new LocalCluster();
        var silo = await cluster.AddAsync(static options =>
        {
            options.MessageTypes.AddCodec(new OrleansCodec(ValueNode.OrleansServices));
            options.MessageTypes.Register<Circle>(MessageTypeNumber.FromName("round"));
        });
        var worker = await cluster.AddAsync(static options => options.MessageTypes.Register<Circle>(MessageTypeNumber.FromName("round")));
        worker.Messages.Handle<Circle>(static (_, _, _) => default);
        await cluster.FormedAsync();

        var result = await silo.Messages.SendAsync(Target.Node(worker.Id), new Circle("red", 2), cancellationToken: Token);

        Assert.Contains("Register<Circle>(MessageTypeNumber.FromName(\"round\"),", Assert.Single(result.Targets).Error, StringComparison.Ordinal);
    }

    /// <summary>Describes all that a program can tell of a value: types, fields, kinds of time, comparers and shared references.</summary>
    private static string Describe(object? value, List<object> seen)
    {
        if (value is null or string or IFormattable or GrainReference)
        {
            return string.Create(CultureInfo.InvariantCulture, $"{value?.GetType()} {(value is DateTime time ? (time.Ticks, time.Kind) : value)}");
        }

        if (seen.FindIndex(earlier => ReferenceEquals(earlier, value)) is >= 0 and var index)
        {
            return $"#{index}";
        }

        seen.Add(value);
        var parts = value is IEnumerable items
            ? items.Cast<object>().Append(value.GetType().GetProperty("Comparer")?.GetValue(value)?.GetType().Name)
            : FieldsOf(value.GetType()).Select(field => field.GetValue(value));
        return $"{value.GetType()}({string.Join(", ", parts.Select(part => Describe(part, seen)))})";

        static IEnumerable<FieldInfo> FieldsOf(Type? type) => type is null ? []
            : [.. type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly), .. FieldsOf(type.BaseType)];
    }
}
