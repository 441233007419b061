using System.Collections.Immutable;
using System.ComponentModel;
using System.Net;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using Gossip.Testing;
using Xunit;

namespace Gossip.Tests.Api;

/// <summary>Users can create every status, result, event and exception in their tests, and return all but exceptions from a web endpoint.</summary>
[Virtual]
public sealed partial class ResultTypeTests
{
    /// <summary>The public types that are no results: services, the arguments of calls, and the event that holds the options.</summary>
    private static readonly Type[] NoResults =
    [
        typeof(GossipNode), typeof(GossipMessaging), typeof(GossipTopics), typeof(GossipStreams), typeof(GossipLocks), typeof(GossipStore), typeof(GossipKeys),
        typeof(GossipChannels), typeof(GossipStream), typeof(TopicInbox), typeof(NodeGroup<>), typeof(TableRecovery), typeof(MessageTypeRegistry),
        typeof(GossipWebEndpoint), typeof(GossipWebRequest), typeof(GossipWebAnswer), typeof(OutboundResult), typeof(MessagePackCodec), typeof(JsonCodec),
        typeof(BrotliCompressor), typeof(ZstandardCompressor),
        typeof(GossipAddress), typeof(TagExpression), typeof(TopicPattern), typeof(MetadataFilter), typeof(MessageOrdering),
        typeof(NodeConfigured), typeof(GossipApplicationPart), typeof(GossipSection), typeof(MessageHostLink),
    ];

    public static TheoryData<Type> Results => [.. Concrete.Where(static type => !type.IsAssignableTo(typeof(Exception)))];

    public static TheoryData<Type> Exceptions => [.. Concrete.Where(static type => type.IsAssignableTo(typeof(Exception)))];

    private static IEnumerable<Type> Concrete => typeof(GossipNode).Assembly.GetExportedTypes()
        .Where(static type => type is { IsAbstract: false, IsEnum: false, IsByRefLike: false } && !type.Name.EndsWith("Options", StringComparison.Ordinal)
            && !type.IsAssignableTo(typeof(Delegate)) && !type.IsAssignableTo(typeof(JsonConverter)) && !NoResults.Contains(type))
        .Select(static type => type.IsGenericTypeDefinition ? type.MakeGenericType(typeof(string)) : type);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Results))]
    public void Result_has_a_public_constructor_and_is_written_as_JSON(Type type)
    {
        Assert.True(type.IsValueType || type.GetConstructors().Length > 0, $"{type} has no public constructor.");
        Assert.All(type.GetConstructors(), constructor => Assert.NotEmpty(JsonSerializer.Serialize(Create(constructor, []), JsonSerializerOptions.Web)));
    }

    [Theory]
    [MemberData(nameof(Exceptions))]
    public void Exception_has_a_public_constructor(Type type)
    {
        Assert.NotEmpty(type.GetConstructors());
        Assert.All(type.GetConstructors(), constructor => Assert.NotEmpty(((Exception)Create(constructor, [])).Message));
    }

    [Fact]
    public async Task Results_of_a_running_node_are_written_as_JSON()
    {
        await using var cluster = await MemoryNodes.StartAsync(["a", "b"], static options => options.Table = new TableOptions(), cancellationToken: Token);
        var node = cluster["a"];
        using var held = await cluster.RunAsync(node.Locks.AcquireAsync("job", Token), Token);
        var failed = await cluster.RunAsync(
            node.Messages.RequestEachAsync(Target.All, 200, MessagePayload.Empty, cancellationToken: Token).SingleAsync(Token).AsTask(),
            Token);
        var status = await cluster.RunAsync(node.GetTableStatusAsync(Token), Token);

        Assert.Equal(held.Token, Json(held).GetProperty("token").GetInt64());
        Assert.Equal(failed.Error!.Message, Json(failed).GetProperty("error").GetProperty("message").GetString());
        Assert.Equal("tea", Json(new GatheredReply<string>(default, "tea")).GetProperty("reply").GetString());
        Assert.Equal("tea", JsonSerializer.SerializeToElement(new GatheredReply<string>(default, "tea")).GetProperty("Reply").GetString());
        var voter = Assert.Single(Json(status).GetProperty("voters").EnumerateArray());
        Assert.Equal(($"{status.Voters[0].Address}", "Serving"), (voter.GetProperty("address").GetString(), voter.GetProperty("state").GetString()));

        static JsonElement Json(object value) => JsonSerializer.SerializeToElement(value, JsonSerializerOptions.Web);
    }

    [Fact]
    public void Results_are_read_back_with_reflection_and_with_generated_code()
    {
        var (status, join) = ((TableStatus)Sample(typeof(TableStatus), [])!, (JoinResult)Sample(typeof(JoinResult), [])!);
        foreach (var options in new[] { JsonSerializerOptions.Web, ResultJson.Default.Options })
        {
            Assert.Equal(status.Voters, JsonSerializer.Deserialize<TableStatus>(JsonSerializer.Serialize(status, options), options)!.Voters.AsEnumerable());
            Assert.Equal(join.Error!.Message, JsonSerializer.Deserialize<JoinResult>(JsonSerializer.Serialize(join, options), options)!.Error!.Message);
        }
    }

    [Fact]
    public void IntelliSense_offers_no_name_with_acceptor()
    {
        var names = typeof(GossipNode).Assembly.GetExportedTypes().Where(IsOffered)
            .SelectMany(
                static type => type.GetMembers().Where(static member => member is not MethodInfo { IsSpecialName: true } && IsOffered(member)).Append(type))
            .Select(static member => member.Name);

        Assert.DoesNotContain(names, static name => name.Contains("acceptor", StringComparison.OrdinalIgnoreCase));

        static bool IsOffered(MemberInfo member) => member.GetCustomAttribute<EditorBrowsableAttribute>()?.State != EditorBrowsableState.Never;
    }

    /// <summary>Calls a constructor and sets all properties, because a null hides a type that JSON cannot write.</summary>
    private static object Create(ConstructorInfo constructor, ImmutableHashSet<Type> outer)
    {
        outer = outer.Add(constructor.DeclaringType!);
        var value = constructor.Invoke([.. constructor.GetParameters().Select(parameter => Sample(parameter.ParameterType, outer))]);
        foreach (var property in value.GetType()
            .GetProperties()
            .Where(static property => property.SetMethod is { IsPublic: true } && property.DeclaringType != typeof(Exception)))
        {
            property.SetValue(value, Sample(property.PropertyType, outer));
        }

        return value;
    }

    private static object? Sample(Type type, ImmutableHashSet<Type> outer)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        object[] known =
        [
            "text", new IPEndPoint(IPAddress.Loopback, 11511), Thrown(), Target.All, typeof(int), new TableVersion(1, "1"), MessagePayload.FromText("text"),
            new Dictionary<string, string> { ["key"] = "text" }, new Dictionary<string, MetadataValue> { ["key"] = double.NaN },
        ];
        if (outer.Contains(type))
        {
            return null;
        }

        if (Array.Find(known, type.IsInstanceOfType) is { } found)
        {
            return found;
        }

        if (type.IsGenericType && type.GetGenericArguments() is [var element] && type.IsAssignableTo(typeof(IEnumerable<>).MakeGenericType(element)))
        {
            var create = (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(ImmutableSortedSet<>)
                ? (Func<object, object>)SetOf<int>
                : ArrayOf<int>).Method;
            return create.GetGenericMethodDefinition().MakeGenericMethod(element).Invoke(null, [Sample(element, outer)]);
        }

        return type.Assembly == typeof(GossipNode).Assembly && type.GetConstructors() is [var constructor, ..]
            ? Create(constructor, outer)
            : type.IsValueType ? RuntimeHelpers.GetUninitializedObject(type) : throw new NotSupportedException($"A test cannot create a {type}.");

        static object ArrayOf<T>(object item) => ImmutableArray.Create((T)item);

        static object SetOf<T>(object item) => ImmutableSortedSet.Create((T)item);
    }

    /// <summary>An exception that was thrown has a <see cref="Exception.TargetSite"/>, which JSON refuses.</summary>
    private static GossipException Thrown() => Assert.Throws<GossipException>(static void () => throw new GossipException("failed"));

    [JsonSerializable(typeof(TableStatus))]
    [JsonSerializable(typeof(JoinResult))]
    private sealed partial class ResultJson : JsonSerializerContext;
}
