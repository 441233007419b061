using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using Gossip.Tests;
using Microsoft.AspNetCore.Connections;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>A connection in memory, which delivers its bytes in pieces that a seed chooses, and can change one of them.</summary>
internal sealed class PlayedWire : IDisposable
{
    private readonly CancellationTokenSource _closed = new();
    private readonly Random _random;
    private readonly int _longestPiece;

    public PlayedWire(int seed)
    {
        _random = new(seed);
        _longestPiece = _random.Next(2) == 0 ? 3 : 2000;
        var (fromDialer, toListener, fromListener, toDialer) = (NewPipe(), NewPipe(), NewPipe(), NewPipe());
        Dialer = new End(this, toDialer.Reader, fromDialer.Writer);
        Listener = new End(this, toListener.Reader, fromListener.Writer);
        _ = CarryAsync(fromDialer.Reader, toListener.Writer, SentByDialer);
        _ = CarryAsync(fromListener.Reader, toDialer.Writer, SentByListener);

        static Pipe NewPipe() => new(new PipeOptions(pauseWriterThreshold: 0, useSynchronizationContext: false));
    }

    public ConnectionContext Dialer { get; }

    public ConnectionContext Listener { get; }

    public List<byte> SentByDialer { get; } = [];

    public List<byte> SentByListener { get; } = [];

    /// <summary>The direction and the position of a byte to change.</summary>
    public (List<byte> Direction, int Position)? Damage { get; set; }

    public bool IsClosed => _closed.IsCancellationRequested;

    public void Dispose() => _closed.Cancel();

    private async Task CarryAsync(PipeReader from, PipeWriter to, List<byte> sent)
    {
        try
        {
            while (true)
            {
                var buffer = (await from.ReadAsync(_closed.Token)).Buffer;
                var piece = buffer.Slice(0, Math.Min(buffer.Length, _random.Next(1, _longestPiece + 1))).ToArray();
                from.AdvanceTo(buffer.GetPosition(piece.Length));
                if (Damage is var (direction, position) && direction == sent && position >= sent.Count && position < sent.Count + piece.Length)
                {
                    piece[position - sent.Count] ^= (byte)_random.Next(1, 256);
                }

                sent.AddRange(piece);
                await Task.Delay(TimeSpan.FromMilliseconds(1), VirtualRun.TimeOfTest, _closed.Token);
                await to.WriteAsync(piece, _closed.Token);
            }
        }
        catch (OperationCanceledException)
        {
            await to.CompleteAsync();
        }
    }

    private sealed class End : DefaultConnectionContext, IDuplexPipe
    {
        private readonly PlayedWire _wire;

        public End(PlayedWire wire, PipeReader input, PipeWriter output)
        {
            (_wire, Input, Output) = (wire, input, output);
            Transport = this;
            ConnectionClosed = wire._closed.Token;
            RemoteEndPoint = IPEndPoint.Parse("192.0.2.7:4711");
        }

        public PipeReader Input { get; }

        public PipeWriter Output { get; }

        public override void Abort(ConnectionAbortedException abortReason) => _wire.Dispose();
    }
}
