using System.Collections.Immutable;
using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>Shows an operator which copies of the register the members have. It changes nothing. Pure (no I/O or clocks).</summary>
internal sealed class ReplicaSurvey(PaxosContext context, LocalCopy localCopy)
{
    public const string Busy = "another recovery check is running on this node";

    private Ticket _ticket;

    public RegisterCopySearch? Search { get; private set; }

    public void Begin(Instant now, Ticket ticket)
    {
        if (Search is not null || context.HistoryId.IsNone)
        {
            var refusal = Search is not null ? Busy : $"this node does not know of any {context.Setup.Name} to recover";
            context.Outbox.Surveys.Add(new RegisterSurvey(ticket, context.HistoryId, [], refusal));
            return;
        }

        _ticket = ticket;
        Search = localCopy.BeginSearch(now);
        context.NextCheck = now;
    }

    public void Check(Instant now)
    {
        Search?.Update(now, context.Peers.Values, context.Outbox.Requests, fetch: false);
        if (Search is not null && !Search.ExpectsAnswer(now))
        {
            End(refusal: null);
        }
    }

    public void End(string? refusal)
    {
        if (Search is not null)
        {
            context.Outbox.Surveys.Add(new RegisterSurvey(_ticket, context.HistoryId, refusal is null ? Search.Copies : [], refusal));
            Search = null;
        }
    }
}

/// <summary>The result of a survey: the copies of a register that the reachable members have.</summary>
/// <param name="Ticket">The number of the request.</param>
/// <param name="HistoryId">The register.</param>
/// <param name="Copies">The copies that the members reported, latest first.</param>
/// <param name="Refusal">The reason why there is no result, or null.</param>
internal sealed record RegisterSurvey(Ticket Ticket, HistoryId HistoryId, ImmutableArray<RegisterCopy> Copies, string? Refusal);
