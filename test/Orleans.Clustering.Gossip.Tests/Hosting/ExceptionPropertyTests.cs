using System.Collections;
using System.Collections.Immutable;
using System.Reflection;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Orleans.Serialization.Serializers;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Sends the result of each constructor of the public exceptions to a receiver that has only Orleans' own codec.</summary>
public sealed class ExceptionPropertyTests
{
    private const string Text = "2:a@b";

    private static readonly NodeInstance Peer = new(NodeId.Derive("shop", "a"), ulong.MaxValue);
    private static readonly Serializer Receiver = new ServiceCollection().AddSerializer().BuildServiceProvider().GetRequiredService<Serializer>();
    private static readonly Serializer Sender =
        new ServiceCollection().AddSingleton<IGeneralizedCodec, GossipExceptionCodec>().AddSerializer().BuildServiceProvider().GetRequiredService<Serializer>();

    private static readonly object[] Arguments =
    [
        Text, 7, 8L, false, Peer, typeof(Uri), TimeSpan.FromSeconds(1), (MetadataValue)1.5, new IOException("cause"), new[] { Text, "" },
        ImmutableArray.Create(Peer, default(NodeInstance)), new TableSuccession(Guid.NewGuid(), Guid.NewGuid(), 3),
        new MemberKeys[] { new(Peer, [new("id", "print", Enum.GetValues<GossipCipher>()[^1], true)], null), new(Peer, [], new GossipException(Text)) },
    ];

    [Fact]
    public void Every_property_arrives()
    {
        Assert.Contains(Samples(), static error => error is GossipKeyChangeException);
        Assert.All(Samples(), static sent =>
        {
            var received = Send(sent);
            Assert.All(PropertiesOf(sent.GetType()), property => Assert.Equal(Flatten(property.GetValue(sent)), Flatten(property.GetValue(received))));
        });
    }

    [Fact]
    public void Compound_properties_arrive_as_the_constructor_got_them()
    {
        var table = Arguments.OfType<TableSuccession>().Single();

        Assert.Equal(table, Send(new TableRecoveryException(table, new IOException("cause"))).Table);
        Assert.Equal(Peer, Send(new NoHandlerException(Peer, 130)).Target);
        Assert.Equal(Peer, Assert.Single(Send(new SubscribeException("a", TimeSpan.Zero, [Peer])).Unanswered));
        Assert.Equal($"{Text}||c", string.Join('|', Send(new GossipOptionsException([Text, "", "c"])).Failures));
    }

    [Fact]
    public void Properties_that_an_older_silo_omits_can_be_read() => Assert.All(Samples(), static sent =>
    {
        sent.Data.Clear();
        var received = Send(sent);

        Assert.All(PropertiesOf(sent.GetType()), property =>
            Assert.True(Flatten(property.GetValue(received)) is not [null] || property.PropertyType == typeof(TableSuccession)));
        Assert.False(received is TableUnavailableException { MayHaveHappened: false } or CoordinationUnavailableException { MayHaveHappened: false });
    });

    [Fact]
    public void Entries_that_older_callers_read_keep_their_names_and_types()
    {
        Assert.True(Send(new TableUnavailableException("", false)).Data["MayHaveHappened"] is false);
        Assert.True(Send(new TableStoreException(TableStoreFailure.InUse, "")).Data["Failure"] is (int)TableStoreFailure.InUse);
        Assert.True(Send(new LockLostException("report", "")).Data["Name"] is "report");
    }

    private static T Send<T>(T error)
        where T : Exception => (T)Receiver.Deserialize<Exception>(Sender.SerializeToArray<Exception>(error))!;

    private static IEnumerable<PropertyInfo> PropertiesOf(Type type) => type.GetProperties().Where(static one => one.DeclaringType != typeof(Exception));

    private static IEnumerable<Exception> Samples() => typeof(GossipException).Assembly.GetExportedTypes()
        .Where(static type => type.IsAssignableTo(typeof(Exception)) && !type.IsAbstract && PropertiesOf(type).Any())
        .SelectMany(static type => type.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic))
        .Where(static constructor => !constructor.GetParameters().Any(static one => one.ParameterType.IsByRef))
        .Select(static constructor => (Exception)constructor.Invoke([.. constructor.GetParameters().Select(static one => ArgumentOf(one.ParameterType))]));

    private static object ArgumentOf(Type type) => type.IsEnum ? Enum.GetValues(type).Cast<object>().Last() : Arguments.First(type.IsInstanceOfType);

    private static object?[] Flatten(object? value) => value switch
    {
        MemberKeys member => [member.Member, .. member.Keys, member.Error?.Message],
        IEnumerable items when value is not string => [.. items.Cast<object>().SelectMany(Flatten)],
        _ => [value],
    };
}
