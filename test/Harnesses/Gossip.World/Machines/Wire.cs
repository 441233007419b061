using System.Net.Sockets;

namespace Gossip.World;

/// <summary>
/// One direction of a connection. Bytes arrive in order, late, or never. A writer waits while too many bytes are on their way or unread.
/// </summary>
internal sealed class Wire(NodeNetwork network, int from, int to)
{
    /// <summary>The unit of transmission time. It is large, so that a random token that is a byte longer does not change the run.</summary>
    private const int Piece = 4 * 1024;

    private static readonly TimeSpan EffortOfPiece = TimeSpan.FromMicroseconds(40);

    /// <summary>The limits of the interval at which Linux retransmits. It doubles with each loss.</summary>
    private static readonly (TimeSpan First, TimeSpan Longest) Backoff = (TimeSpan.FromMilliseconds(200), TimeSpan.FromMinutes(2));

    private readonly Queue<byte[]> _arrived = new();
    private readonly Queue<byte[]> _stuck = new(); // behind a cut
    private TaskCompletionSource _change = New();
    private TcpSender? _tcp;
    private int _read; // of the first that has arrived
    private int _inside;
    private TimeSpan _latest;
    private bool _isEnded;
    private bool _isBroken;
    private bool _isEnding;
    private bool _isAbandoned;
    private bool _isBackingOff;
    private bool _isForgotten;

    public bool IsStuck => _stuck.Count > 0;

    /// <summary>The size of the buffers of both hosts together. Linux lets them grow on a real link, where they hide seconds of data from the writer.</summary>
    private int Capacity => network.Quality is null ? 256 * 1024 : 2 * 1024 * 1024;

    public async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        while (!_arrived.TryPeek(out _))
        {
            Demand(!_isAbandoned);
            if (_isEnded)
            {
                return 0;
            }

            await _change.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        }

        var first = _arrived.Peek();
        var count = Math.Min(buffer.Length, first.Length - _read);
        first.AsSpan(_read, count).CopyTo(buffer.Span);
        _read += count;
        _inside -= count;
        if (_read == first.Length)
        {
            _arrived.Dequeue();
            _read = 0;
        }

        Change();
        return count;
    }

    public async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        bytes = network.Rewrite?.Invoke(bytes) ?? bytes;
        while (!bytes.IsEmpty)
        {
            Demand(!_isEnding);
            if (_inside == Capacity)
            {
                network.Counts.Count(Happening.SlowReader);
                await _change.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
                continue;
            }

            var part = bytes[..Math.Min(bytes.Length, Capacity - _inside)].ToArray();
            bytes = bytes[part.Length..];
            _inside += part.Length;
            Send(part);
        }
    }

    /// <summary>Ends this direction. All written bytes arrive before the end does.</summary>
    public void End()
    {
        if (!_isEnding)
        {
            _isEnding = true;
            Send([]);
            Change();
        }
    }

    /// <summary>Closes the reader's end. The writer learns of that when its next bytes arrive.</summary>
    public void Abandon()
    {
        (_isAbandoned, _isBroken) = (true, _isBroken || _arrived.Count > 0);
        _arrived.Clear();
        Change();
    }

    /// <summary>Breaks this direction. Unread bytes are lost.</summary>
    public void Break()
    {
        _isBroken = true;
        _arrived.Clear();
        _stuck.Clear();
        Change();
    }

    /// <summary>Drops all further bytes, and the end, without an error.</summary>
    public void Forget()
    {
        _isForgotten = true;
        _stuck.Clear();
    }

    /// <summary>Delivers the bytes that a cut delayed.</summary>
    public void Release()
    {
        while (!_isBackingOff && !network.IsCut(from, to) && _stuck.TryDequeue(out var part))
        {
            Take(part);
        }
    }

    private static TaskCompletionSource New() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void Send(byte[] part)
    {
        if (network.Quality is not null)
        {
            _tcp ??= new TcpSender(network, from, to, Arrive);
            _tcp.Send(part);
            return;
        }

        var effort = EffortOfPiece * (part.Length / Piece);
        var earliest = network.Time.Now + network.Delay(from, to);
        _latest = (earliest > _latest ? earliest : _latest) + effort;
        network.Time.After(_latest - network.Time.Now, () => Arrive(part));
    }

    private void Arrive(byte[] part)
    {
        if (_isBroken || _isForgotten)
        {
            _tcp?.Abort();
            return;
        }

        if (IsStuck || network.IsCut(from, to))
        {
            network.Counts.Count(Happening.Stuck);
            _stuck.Enqueue(part);
            RetransmitAfter(Backoff.First);
            return;
        }

        Take(part);
    }

    private void RetransmitAfter(TimeSpan interval)
    {
        if (network.BacksOff && IsStuck && !_isBackingOff)
        {
            _isBackingOff = true;
            network.Time.After(interval, () =>
            {
                _isBackingOff = false;
                Release();
                RetransmitAfter(interval * 2 < Backoff.Longest ? interval * 2 : Backoff.Longest);
            });
        }
    }

    private void Take(byte[] part)
    {
        if (part.Length == 0)
        {
            _isEnded = true;
        }
        else if (_isAbandoned)
        {
            _isBroken = true;
        }
        else
        {
            _arrived.Enqueue(part);
            network.DeliveredAt[(from, to)] = network.Time.Now;
        }

        Change();
    }

    private void Change()
    {
        var changed = _change;
        _change = New();
        changed.TrySetResult();
    }

    private void Demand(bool isOpen)
    {
        if (_isBroken || !isOpen)
        {
            throw new IOException("The simulated connection broke.", new SocketException((int)SocketError.ConnectionReset));
        }
    }
}
