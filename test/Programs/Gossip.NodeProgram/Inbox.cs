using System.Collections.Concurrent;
using Gossip;

namespace Node;

/// <summary>A message between the nodes of this program.</summary>
internal sealed record Note(string Text);

/// <summary>Records every received message, including duplicates.</summary>
internal sealed class Inbox(GossipNode node) : IHostedService
{
    private readonly ConcurrentQueue<string> _received = new();
    private IDisposable? _handler;

    public string[] Received => [.. _received];

    public ValueTask RecordAsync(string text)
    {
        _received.Enqueue(text);
        return ValueTask.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        _handler = node.Messages.Handle<Note>((note, _, _) => RecordAsync(note.Text));
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken)
    {
        _handler?.Dispose();
        return Task.CompletedTask;
    }
}
