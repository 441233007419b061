using Gossip.Transport;

namespace Gossip.Tests.Transport.Web.Http;

/// <summary>One direction of an HTTP session, and a network that loses, repeats and reorders requests and answers.</summary>
internal sealed class HttpModel(byte[] data, Random random)
{
    private readonly SendSequence _sent = new();
    private readonly ReceiveSequence _received = new();
    private readonly List<(long Offset, int Count, bool IsLast)> _requests = [];
    private readonly List<long> _answers = [];
    private int _offered;

    public List<byte> Arrived { get; } = [];

    public bool IsOver => _received.IsEnded && _sent.IsAcknowledged;

    /// <summary>Does one thing that can happen now.</summary>
    public void Step()
    {
        switch (random.Next(6))
        {
            case 0:
                Offer(random.Next(1, 8));
                break;
            case 1:
                Send(random.Next(1, 8));
                break;
            case 2 when _requests.Count > 0:
                Receive(_requests[random.Next(_requests.Count)]); // it may come again
                break;
            case 3 when _answers.Count > 0:
                Acknowledge(_answers[random.Next(_answers.Count)]);
                break;
            case 4 when _requests.Count > 0:
                _requests.RemoveAt(random.Next(_requests.Count));
                break;
            case 5 when _answers.Count > 0:
                _answers.RemoveAt(random.Next(_answers.Count));
                break;
            default:
                break;
        }
    }

    /// <summary>From now on nothing is lost; what was sent before may still arrive.</summary>
    public void Settle()
    {
        while (!IsOver)
        {
            Offer(data.Length);
            Send(data.Length);
            Receive(_requests[^1]);
            Acknowledge(_answers[^1]);
            Step();
        }
    }

    private void Offer(int count)
    {
        count = Math.Min(count, data.Length - _offered);
        if (count > 0)
        {
            _sent.Add(count);
            _offered += count;
        }
        else
        {
            _sent.End();
        }
    }

    private void Send(int most)
    {
        var rest = _sent.Unacknowledged;
        var count = Math.Min(rest, most);
        _requests.Add((_sent.Acknowledged, count, _sent.IsEnded && !_sent.IsAcknowledged && count == rest));
    }

    private void Receive((long Offset, int Count, bool IsLast) request)
    {
        if (_received.TryAdd(request.Offset, request.Count, request.IsLast, out var known))
        {
            Arrived.AddRange(data.AsSpan((int)request.Offset + known, request.Count - known));
        }

        _answers.Add(_received.Next);
    }

    private void Acknowledge(long offset)
    {
        if (!_sent.TryAcknowledge(offset))
        {
            throw new InvalidOperationException($"{offset} was never sent.");
        }
    }
}
