using System.Net;

namespace Gossip.Discovery;

/// <summary>One attempt to get an answer: the server to ask, the query id and the protocol.</summary>
internal sealed record DnsAttempt(IPEndPoint Server, ushort Id, bool OverTcp);

/// <summary>
/// Decides which server to ask next for the answer to one DNS question. It cycles through the servers for the configured number of attempts, and retries over
/// TCP if an answer is truncated. It accepts only an answer that matches the current attempt's id and question. Each attempt has a new random id and a new
/// source port. An attacker who cannot see the query must guess both to forge an answer.
/// </summary>
internal sealed class DnsExchange
{
    private readonly DnsQuestion _question;
    private readonly IReadOnlyList<IPEndPoint> _servers;
    private readonly int _maxAttempts;
    private readonly Func<ushort> _nextId;
    private readonly List<string> _problems = [];
    private int _attemptCount;

    public DnsExchange(in DnsQuestion question, DnsSettings settings, Func<ushort> nextId)
    {
        _question = question;
        _servers = settings.Servers;
        _maxAttempts = settings.Attempts * settings.Servers.Count;
        _nextId = nextId;
        Advance();
    }

    /// <summary>The attempt to make next; null when there is an answer, or when all attempts have failed.</summary>
    public DnsAttempt? Next { get; private set; }

    /// <summary>The answer, with or without records; null when there is none.</summary>
    public DnsResponse? Response { get; private set; }

    /// <summary>The last answer with an error code; null when there was none.</summary>
    public DnsResponse? ErrorResponse { get; private set; }

    /// <summary>The errors of all servers, to report if no server gave an answer.</summary>
    public string Problem => _problems.Count > 0 ? string.Join("; ", _problems.Distinct(StringComparer.Ordinal)) : "no DNS server is known";

    /// <summary>Processes a received message. Returns false if it does not answer the current attempt, which then remains in progress.</summary>
    public bool OnReply(ReadOnlySpan<byte> bytes)
    {
        if (Next is not { } attempt || !DnsFormat.TryReadResponse(bytes, out var response))
        {
            return false;
        }

        if (response.Id != attempt.Id || response.Question != _question)
        {
            return false;
        }

        if (response.IsTruncated)
        {
            if (attempt.OverTcp)
            {
                OnFailed("it truncated its answer over TCP, too");
            }
            else
            {
                Next = new DnsAttempt(attempt.Server, _nextId(), OverTcp: true);
            }
        }
        else if (response.Code is DnsCode.NoError or DnsCode.NoSuchName)
        {
            Response = response;
            Next = null;
        }
        else
        {
            ErrorResponse = response;
            OnFailed($"it answered {response.Code}");
        }

        return true;
    }

    /// <summary>Ends the current attempt with an error.</summary>
    public void OnFailed(string problem)
    {
        if (Next is { } attempt)
        {
            _problems.Add($"{attempt.Server}: {problem}");
            Advance();
        }
    }

    private void Advance()
    {
        Next = _attemptCount < _maxAttempts ? new DnsAttempt(_servers[_attemptCount % _servers.Count], _nextId(), OverTcp: false) : null;
        _attemptCount++;
    }
}
