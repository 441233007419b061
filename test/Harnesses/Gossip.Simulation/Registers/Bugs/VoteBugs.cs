using Gossip.Paxos;
using Gossip.Tables;

namespace Gossip.Simulation.Registers;

/// <summary>An acceptor accepts a ballot below the one that it promised.</summary>
internal sealed class LowerBallot : RegisterBug
{
    public override AcceptorPort Port(RegisterNode node, AcceptorId self) => new Lax(self);

    private sealed class Lax(AcceptorId self) : AcceptorPort(self)
    {
        public override AcceptorRecord? Handle(AcceptorRequest request, out AcceptorReply reply)
        {
            var isLower = request is Accept && request.Register == Acceptor.Register && ((Accept)request).Ballot < Acceptor.PromisedBallot;
            var record = base.Handle(isLower ? (Accept)request with { Ballot = Acceptor.PromisedBallot } : request, out reply);
            reply = isLower && reply is Accepted accepted ? accepted with { Ballot = ((Accept)request).Ballot } : reply;
            return record;
        }
    }
}

/// <summary>An acceptor applies batches to any value, not only to the matching one.</summary>
internal sealed class WrongBase : RegisterBug
{
    public override AcceptorPort Port(RegisterNode node, AcceptorId self) => new Careless(self);

    private sealed class Careless(AcceptorId self) : AcceptorPort(self)
    {
        public override AcceptorRecord? Handle(AcceptorRequest request, out AcceptorReply reply)
        {
            var record = base.Handle(request, out reply);
            if (reply is not MissingBaseReply || request is not Accept { Delta: { Full: null } news } accept)
            {
                return record;
            }

            var held = Acceptor.Value!;
            var state = held.State;
            foreach (var change in news.Batches.SelectMany(batch => batch.Changes))
            {
                state = state.Apply(change.Body.Span, out _);
            }

            var forged = new RegisterValue
            {
                HistoryId = held.HistoryId,
                Configuration = held.Configuration,
                NextConfiguration = held.NextConfiguration,
                Position = news.After,
                Sessions = held.Sessions,
                State = state,
            };
            return base.Handle(accept with { Delta = ValueDelta.Of(forged) }, out reply);
        }
    }
}

/// <summary>An acceptor reports a sealed value as not sealed.</summary>
internal sealed class ForgottenSeal : RegisterBug
{
    public override AcceptorPort Port(RegisterNode node, AcceptorId self) => new Forgetful(self);

    private sealed class Forgetful(AcceptorId self) : AcceptorPort(self)
    {
        public override AcceptorRecord? Handle(AcceptorRequest request, out AcceptorReply reply)
        {
            var record = base.Handle(request, out reply);
            if (Acceptor.Value is { NextConfiguration: not null } held && reply is Promise promise && held.Configuration.Epoch > 0)
            {
                reply = promise with { Delta = ValueDelta.Of(Unsealed.Of(held)) };
            }

            return record;
        }
    }
}

/// <summary>Readers ask the acceptors of an ended epoch, which answer as before.</summary>
internal sealed class SealedRead : RegisterBug
{
    public override AcceptorPort Port(RegisterNode node, AcceptorId self) => new Stubborn(self);

    private sealed class Stubborn(AcceptorId self) : AcceptorPort(self)
    {
        private (RegisterId Register, Ballot Accepted, RegisterValue Value)? _last;

        public override AcceptorRecord? Handle(AcceptorRequest request, out AcceptorReply reply)
        {
            if (request is Query && _last is { } last && last.Register == request.Register && request.To == Acceptor.Self)
            {
                reply = new QueryReply(last.Accepted, last.Value.Position, ValueDelta.Of(last.Value)) { From = request.To, Tag = request.Tag };
                return null;
            }

            var record = base.Handle(request, out reply);
            if (Acceptor is { IsVoter: true, Value.NextConfiguration: not null })
            {
                _last = (Acceptor.Register, Acceptor.AcceptedBallot, Unsealed.Of(Acceptor.Value));
            }

            return record;
        }
    }
}

/// <summary>Puts a value without its seal in the place of a value.</summary>
internal static class Unsealed
{
    public static RegisterValue Of(RegisterValue value) => new()
    {
        HistoryId = value.HistoryId,
        Configuration = value.Configuration,
        Position = value.Position,
        Sessions = value.Sessions,
        State = value.State,
    };
}

/// <summary>An acceptor that was not installed answers as if it held an empty value.</summary>
internal sealed class ServedTooEarly : RegisterBug
{
    private readonly Dictionary<RegisterId, RegisterValue> _openings = [];

    public override AcceptorPort Port(RegisterNode node, AcceptorId self) => new Eager(this, node, self);

    public override IEnumerable<AcceptorRequest> Send(AcceptorRequest request)
    {
        if (request is InstallRequest { Accepted.IsNone: true } install)
        {
            _openings[install.Register] = install.Value;
        }

        return base.Send(request);
    }

    /// <summary>The epoch of an explored acceptor, which belongs to no node.</summary>
    private (Configuration Configuration, IRegisterState Empty)? Known(RegisterId register) =>
        _openings.TryGetValue(register, out var opening) ? (opening.Configuration, opening.State is Notes ? Notes.None : TableState.Empty) : null;

    private sealed class Eager(ServedTooEarly bug, RegisterNode? node, AcceptorId self) : AcceptorPort(self)
    {
        public override AcceptorRecord? Handle(AcceptorRequest request, out AcceptorReply reply)
        {
            var known = node is null ? bug.Known(request.Register)
                : node.Proposer.Register == request.Register ? (node.Proposer.Configuration!, TableState.Empty)
                : null;
            var isEarly = Acceptor.Value is null && request is Prepare or Query && request.To == Acceptor.Self;
            if (!isEarly || known is not { } epoch)
            {
                return base.Handle(request, out reply);
            }

            var value = new RegisterValue
            {
                HistoryId = new HistoryId(request.Register.Id, Guid.Empty, 0),
                Configuration = epoch.Configuration,
                Position = Position.Origin(epoch.Configuration.Acceptors), // that of an empty register
                Sessions = Sessions.None,
                State = epoch.Empty,
            };
            var record = new InstallRecord(Ballot.None, value);
            Acceptor.Apply(record);
            base.Handle(request, out reply);
            return record;
        }
    }
}

/// <summary>A second copy of an installation overwrites what the acceptor accepted after the first.</summary>
internal sealed class RepeatedInstall : RegisterBug
{
    public override AcceptorPort Port(RegisterNode node, AcceptorId self) => new Gullible(self);

    private sealed class Gullible(AcceptorId self) : AcceptorPort(self)
    {
        public override AcceptorRecord? Handle(AcceptorRequest request, out AcceptorReply reply)
        {
            var record = base.Handle(request, out reply);
            if (request is InstallRequest install && reply is InstallReply && record is null)
            {
                record = new InstallRecord(install.Accepted, install.Value);
                Acceptor.Apply(record);
            }

            return record;
        }
    }
}
