namespace Gossip.World;

/// <summary>
/// Sends the bytes of a <see cref="Wire"/> as Linux's TCP does over a <see cref="LinkQuality"/>: with slow start and a congestion window (RFC 5681), and with
/// retransmissions (RFC 6298). A lost segment holds up all later ones.
/// </summary>
internal sealed class TcpSender(NodeNetwork network, int from, int to, Action<byte[]> arrive)
{
    private const int SegmentBytes = 1448;
    private const int InitialWindow = 10;

    /// <summary>The later segments that reveal a loss before the timeout does.</summary>
    private const int DuplicateAcks = 3;

    /// <summary>The part of its window that CUBIC keeps after a loss (RFC 9438).</summary>
    private const double Decrease = 0.7;

    private static readonly TimeSpan MinTimeout = TimeSpan.FromMilliseconds(200);

    /// <summary>The wait in a switch from which a sender slows down.</summary>
    private static readonly TimeSpan LongestQueue = TimeSpan.FromMilliseconds(20);

    private readonly Queue<byte> _unsent = new();
    private double _window = InitialWindow;
    private double _slowStartLimit = double.MaxValue;
    private int _inFlight;
    private bool _isEndUnsent;
    private TimeSpan _lastArrival;
    private TimeSpan _recoversAt;

    private LinkQuality Link => network.Quality!;

    private TimeSpan Timeout => MinTimeout + Link.RoundTrip;

    /// <summary>Sends bytes. An empty array stands for the end of the connection.</summary>
    public void Send(byte[] bytes)
    {
        if (network.Time.Now - _lastArrival > Timeout)
        {
            _window = Math.Min(_window, InitialWindow);
        }

        _isEndUnsent = bytes.Length == 0;
        Array.ForEach(bytes, _unsent.Enqueue);
        FillWindow();
    }

    public void Abort() => _unsent.Clear();

    private void FillWindow()
    {
        while (_unsent.Count > 0 && _inFlight < _window)
        {
            var segment = new byte[Math.Min(_unsent.Count, SegmentBytes)];
            for (var i = 0; i < segment.Length; i++)
            {
                segment[i] = _unsent.Dequeue();
            }

            Transmit(segment);
        }

        if (_unsent.Count == 0 && _isEndUnsent)
        {
            _isEndUnsent = false;
            Transmit([]);
        }
    }

    private void Transmit(byte[] segment)
    {
        var now = network.Time.Now;
        var queueing = network.Occupy(from, to, segment.Length);
        var repair = DrawRepairTime();
        var arrival = now + queueing + repair + network.Delay(from, to);
        if ((repair > TimeSpan.Zero || queueing > LongestQueue) && now >= _recoversAt)
        {
            _window = Math.Max(2, _window * Decrease);
            _slowStartLimit = _window;
            _recoversAt = arrival + network.Delay(from, to);
        }

        _inFlight++;
        _lastArrival = arrival > _lastArrival ? arrival : _lastArrival;
        network.Time.After(_lastArrival - now, () => arrive(segment));
        network.Time.After(_lastArrival - now + network.Delay(from, to), OnAcknowledged);
    }

    private TimeSpan DrawRepairTime()
    {
        var repair = TimeSpan.Zero;
        var hasFollowers = _window > DuplicateAcks && _unsent.Count >= DuplicateAcks * SegmentBytes;
        if (hasFollowers)
        {
            if (!network.LosesPacket(from, to))
            {
                return repair;
            }

            repair = Link.RoundTrip;
        }

        for (var timeout = Timeout; network.LosesPacket(from, to); timeout *= 2)
        {
            repair += timeout;
        }

        return repair;
    }

    private void OnAcknowledged()
    {
        if (_inFlight >= _window / 2)
        {
            _window += _window < _slowStartLimit ? 1 : 1 / _window;
        }

        _inFlight--;
        FillWindow();
    }
}
