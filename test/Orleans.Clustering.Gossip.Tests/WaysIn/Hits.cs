using System.Collections.Concurrent;
using Gossip;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Counts how often each way has reached the application.</summary>
internal sealed class Hits
{
    private readonly ConcurrentDictionary<string, int> _counts = new(StringComparer.Ordinal);

    public TopicInbox? Inbox { get; set; }

    public int Of(string way) => way == "inbox" ? Inbox!.Count : _counts.GetValueOrDefault(way);

    public ValueTask AddAsync(string way)
    {
        _counts.AddOrUpdate(way, 1, static (_, count) => count + 1);
        return default;
    }

    internal sealed class Handler(Hits hits) : IMessageHandler<long>
    {
        public ValueTask HandleAsync(long message, MessageContext context, CancellationToken cancellationToken) => hits.AddAsync("message to a class");
    }

    internal sealed class Subscriber(Hits hits) : IMessageHandler<short>, IRequestHandler<byte, byte>
    {
        public ValueTask HandleAsync(short message, MessageContext context, CancellationToken cancellationToken) => hits.AddAsync("subscriber");

        public async ValueTask<byte> HandleAsync(byte request, MessageContext context, CancellationToken cancellationToken)
        {
            await hits.AddAsync("answerer");
            return request;
        }
    }
}
