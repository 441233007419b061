using System.Text.Json.Serialization;
using Gossip.Codecs;
using Xunit;

namespace Gossip.Tests.Messaging;

/// <summary>Each way in which a value of a guarded type can reach a handler or an inbox.</summary>
[Virtual]
public sealed class TypeGuardTests
{
    private const string Topic = "ops";

    private readonly MessagingCluster _cluster = MessagingCluster.Of(2);
    private int _reached;
    private int _asked;

    public TypeGuardTests()
    {
        _cluster.Publish();
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private TestNode Sender => _cluster.Nodes[0];

    private TestNode Receiver => _cluster.Nodes[1];

    [Theory]
    [InlineData("unregistered")]
    [InlineData("named")]
    [InlineData("numbered")]
    public async Task Publications_and_requests_to_topics_are_guarded(string registration)
    {
        Register<Shutdown>(registration);
        Guard<Shutdown>();
        await _cluster.Run(Receiver.Topics.SubscribeAsync(Topic, (_, _) => Reach(), cancellationToken: Token));
        await _cluster.Run(Receiver.Topics.HandleRequestAsync<Shutdown, int>(Topic, (_, _, _) => new(++_reached), cancellationToken: Token));

        AssertRefused(await PublishAsync(new Shutdown()));
        AssertRefused(await PublishAsync(new ShutdownNow()));
        AssertRefused(await PublishAsync<Command>(new Shutdown()));
        var asking = Sender.Topics.RequestAsync<Shutdown, int>(Topic, new(), cancellationToken: Token);
        AssertRefused((await Assert.ThrowsAsync<RemoteHandlerException>(() => _cluster.Run(asking))).Message);

        Assert.Null(await PublishAsync(new Command()));
        Assert.Equal(1, _reached);
    }

    [Theory]
    [InlineData("unregistered")]
    [InlineData("named")]
    [InlineData("numbered")]
    public async Task Type_without_a_base_reaches_no_inbox(string registration)
    {
        Register<Wipe>(registration);
        Guard<Wipe>();
        var inbox = await _cluster.Run(Receiver.Topics.OpenInboxAsync(Topic, cancellationToken: Token));

        for (var round = 0; round < 20; round++) // a receiver reuses what it has read of earlier publications
        {
            AssertRefused(await PublishAsync(new Wipe(1)));
            Assert.Null(await PublishAsync(new Note(1)));
        }

        Assert.Equal(20, inbox.Count);
    }

    [Fact]
    public async Task Publication_of_another_type_cannot_be_read_as_the_guarded_one()
    {
        Guard<Wipe>();
        await _cluster.Run(Receiver.Topics.SubscribeAsync<Wipe>(Topic, (_, _, _) => Reach(), cancellationToken: Token));

        AssertRefused(await PublishAsync(Unnamed(1)));
    }

    [Fact]
    public async Task Handlers_of_a_base_and_of_a_derived_type_are_guarded()
    {
        Guard<Shutdown>();
        Receiver.Messages.Handle<Command>((_, _, _) => Reach());
        Receiver.Messages.Handle<ShutdownNow>((_, _, _) => Reach());

        AssertRefused(await SendAsync(new Shutdown()));
        AssertRefused(await SendAsync<Command>(new Shutdown()));
        AssertRefused(await SendAsync(new ShutdownNow()));

        Assert.Null(await SendAsync(new Command()));
        Assert.Equal(1, _reached);
    }

    [Fact]
    public async Task Derived_object_that_only_the_codec_knows_is_guarded()
    {
        _cluster.Nodes.ForEach(static node => node.Messages.Service.Types.Register<Command>(140, PayloadContracts.Reflect<Command>(), JsonCodec.Default));
        Guard<Shutdown>();
        Receiver.Messages.Handle<Command>((_, _, _) => Reach());

        AssertRefused(await SendAsync<Command>(new Shutdown()));
    }

    [Fact]
    public async Task Rule_is_asked_once_may_read_the_value_and_ends_with_its_registration()
    {
        var rule = Receiver.Messages.Authorize(Receiver.Messages.NumberOf<Wipe>(), (context, _) => ++_asked > 0 && context.Read<Wipe>().Id == 1);
        await _cluster.Run(Receiver.Topics.SubscribeAsync<Wipe>(Topic, (_, _, _) => Reach(), cancellationToken: Token));

        AssertRefused(await PublishAsync(new Wipe(2)));
        AssertRefused(await PublishAsync(Unnamed(2)));
        Assert.Null(await PublishAsync(new Wipe(1)));
        Assert.Null(await PublishAsync(Unnamed(1)));
        rule.Dispose();
        Assert.Null(await PublishAsync(new Wipe(2)));
        Assert.Null(await PublishAsync(Unnamed(2)));

        Assert.Equal((4, 4), (_asked, _reached));
    }

    [Fact]
    public async Task LimitTime_covers_publications_of_an_unregistered_type()
    {
        Receiver.Messages.LimitTime(TimeSpan.FromSeconds(1));
        await _cluster.Run(
            Receiver.Topics.SubscribeAsync<Note>(Topic, static (_, _, token) => new(Task.Delay(Timeout.Infinite, token)), cancellationToken: Token));

        Assert.Contains("LimitTime", await PublishAsync(new Note(1)), StringComparison.Ordinal);
    }

    /// <summary>A value that names no class, as from a program in another language.</summary>
    private static Dictionary<string, int> Unnamed(int id) => new(StringComparer.Ordinal) { ["Id"] = id };

    private void AssertRefused(string? error)
    {
        Assert.Contains("not allowed", error, StringComparison.Ordinal);
        Assert.Equal(0, _reached);
    }

    private void Register<T>(string registration)
    {
        foreach (var node in _cluster.Nodes.Where(_ => registration != "unregistered"))
        {
            node.Messages.Service.Types.Register<T>(registration == "named" ? MessageTypeNumber.FromName("guarded") : 140);
        }
    }

    private void Guard<T>() => Receiver.Messages.RequireSenderTag(Receiver.Messages.NumberOf<T>(), "admin");

    private ValueTask Reach()
    {
        _reached++;
        return default;
    }

    private async Task<string?> PublishAsync<T>(T value) =>
        Assert.Single((await _cluster.Run(Sender.Topics.PublishAsync(Topic, value, cancellationToken: Token).AsTask())).Targets).Error;

    private async Task<string?> SendAsync<T>(T value) =>
        Assert.Single((await _cluster.Run(Sender.Messages.SendAsync(Target.All, value, cancellationToken: Token).AsTask())).Targets).Error;

    [JsonDerivedType(typeof(Shutdown), "shutdown")]
    private record Command;

    private record Shutdown : Command;

    private sealed record ShutdownNow : Shutdown;

    private sealed record Wipe(int Id);

    private sealed record Note(int Id);
}
