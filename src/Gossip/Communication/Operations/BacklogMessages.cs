using System.Text.Json.Serialization;

namespace Gossip.Operations;

/// <summary>What a <see cref="BacklogRequest"/> asks of the silos that deliver the events of streams.</summary>
internal enum BacklogVerb
{
    List = 0,
    Show = 1,
    Skip = 2,
    Discard = 3,

    /// <summary>Names the streams and namespaces that fill the backlog.</summary>
    Blame = 4,
}

/// <summary>A question or a command about waiting events. Each name that is not null narrows it.</summary>
internal sealed record BacklogRequest(BacklogVerb Verb, string? Provider = null, string? Namespace = null, string? Stream = null, string? Subscriber = null)
{
    /// <summary>The most rows or events of one reply, which must fit a message.</summary>
    public const int MaxLimit = 2000;

    /// <summary>The most rows or events to return. The oldest come first.</summary>
    public int Limit { get; init; } = MaxLimit;

    /// <summary>For a skip: the <see cref="BacklogRow.First"/> of the event. So a repeated or late command removes no other.</summary>
    public string? First { get; init; }

    /// <summary>For a blame: the backlog's limit.</summary>
    public int MaxBacklog { get; init; }
}

/// <summary>The answer of one silo, or of all.</summary>
internal sealed record BacklogReply
{
    /// <summary>What waits, or what a command has removed.</summary>
    public BacklogRow[] Streams { get; set; } = [];

    /// <summary>The same as sums, which also have the rows beyond the limit.</summary>
    public BacklogSum[] Namespaces { get; set; } = [];

    public BacklogEvent[] Events { get; set; } = [];

    public BacklogHolder[] Holders { get; set; } = [];

    /// <summary>A sentence for each silo that has not answered.</summary>
    public string[] Failures { get; set; } = [];

    public static BacklogReply Join(IReadOnlyCollection<BacklogReply> replies, int limit) => new()
    {
        Streams = [.. replies.SelectMany(static reply => reply.Streams).OrderBy(static row => row.Since).Take(limit)],
        Namespaces = BacklogSum.Join(replies.SelectMany(static reply => reply.Namespaces)),
        Events = [.. replies.SelectMany(static reply => reply.Events).Take(limit)],
        Holders = [.. replies.SelectMany(static reply => reply.Holders)],
        Failures = [.. replies.SelectMany(static reply => reply.Failures)],
    };
}

/// <summary>The events of one stream that wait for one subscriber.</summary>
/// <param name="Provider">The provider.</param>
/// <param name="Namespace">The stream's namespace, or <c>null</c> as text.</param>
/// <param name="Stream">The stream's key.</param>
/// <param name="Subscriber">A class with an implicit subscription, or a grain or client. Null while the stream's subscribers are not known.</param>
/// <param name="Events">Their number.</param>
/// <param name="Bytes">Their size.</param>
/// <param name="Since">When the first was published.</param>
/// <param name="First">The token of the first.</param>
/// <param name="Error">The error of the last attempt.</param>
internal sealed record BacklogRow(
    string Provider, string Namespace, string Stream, string? Subscriber, long Events, long Bytes, DateTimeOffset Since, string First, string? Error = null)
{
    /// <summary>The time after which a waiting event is a problem.</summary>
    public static readonly TimeSpan Overdue = TimeSpan.FromMinutes(1);

    public string Describe(DateTimeOffset now) => FormattableString.Invariant(
        $"The stream '{Provider}/{Namespace}/{Stream}' has waited {(now - Since).TotalSeconds:0} s for {SubscriberText} (events: {Events}). {Error}").TrimEnd();

    private string SubscriberText => Subscriber is null ? "its list of subscribers" : $"the subscriber {Subscriber}";
}

/// <summary>The sum of the rows of a namespace.</summary>
internal sealed record BacklogSum(string Provider, string Namespace, long Subscriptions, long Events, long Bytes, DateTimeOffset Since)
{
    /// <summary>An application may put an id into its namespaces.</summary>
    private const int MaxCount = 1000;

    public static BacklogSum Of(BacklogRow row) => new(row.Provider, row.Namespace, Subscriptions: 1, row.Events, row.Bytes, row.Since);

    public static BacklogSum[] Join(IEnumerable<BacklogSum> sums)
    {
        var joined = sums.GroupBy(static sum => (sum.Provider, sum.Namespace), static (_, group) => group.Aggregate(Add))
            .OrderBy(static sum => sum.Since).ToList();
        return joined.Count <= MaxCount
            ? [.. joined]
            : [.. joined.Take(MaxCount), joined.Skip(MaxCount).Aggregate(Add) with { Namespace = "_OTHER" }];
    }

    private static BacklogSum Add(BacklogSum first, BacklogSum second) => first with
    {
        Subscriptions = first.Subscriptions + second.Subscriptions,
        Events = first.Events + second.Events,
        Bytes = first.Bytes + second.Bytes,
        Since = first.Since < second.Since ? first.Since : second.Since,
    };
}

/// <summary>A waiting event. It has its value as JSON, or the reason why the silo cannot show that.</summary>
internal sealed record BacklogEvent(
    string Provider, string Token, DateTimeOffset Published, string[] Subscribers, string? Type, System.Text.Json.JsonElement? Value, string? Error = null);

/// <summary>A stream that holds much of the backlog, or the sum of a namespace's other streams, at one depth of a pipeline.</summary>
/// <param name="Namespace">The namespace.</param>
/// <param name="Stream">The stream's key. Of a sum, that of its largest stream.</param>
/// <param name="Subscriber">The subscriber of that stream that is furthest behind.</param>
/// <param name="Depth">The depth of the events.</param>
/// <param name="Bytes">Their size.</param>
/// <param name="IsSum">Whether it is a sum.</param>
internal sealed record BacklogHolder(string Namespace, string Stream, string? Subscriber, int Depth, long Bytes, bool IsSum)
{
    /// <summary>The part of the <see cref="Bytes"/> that has waited for some seconds. The rest may be on its way to a healthy subscriber.</summary>
    public long LateBytes { get; set; }
}

[JsonSourceGenerationOptions(
    System.Text.Json.JsonSerializerDefaults.Web, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull, RespectNullableAnnotations = true)]
[JsonSerializable(typeof(BacklogRequest))]
[JsonSerializable(typeof(BacklogReply))]
internal sealed partial class BacklogJson : JsonSerializerContext;
