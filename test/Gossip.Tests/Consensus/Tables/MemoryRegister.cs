using System.Collections.Immutable;
using Gossip.Paxos;
using Gossip.Tables;
using Gossip.Tests.Swim;
using Xunit;

namespace Gossip.Tests.Tables;

/// <summary>A register in one process. It decides at once, with the real change functions and formats.</summary>
internal sealed class MemoryRegister : IRegister, IDisposable
{
    private static readonly ImmutableArray<AcceptorId> Seats = [new AcceptorId(TestNodes.Id('a'), Guid.Empty)];
    private readonly Lock _gate = new();
    private readonly SemaphoreSlim _line = new(1, 1);
    private RegisterValue _value = RegisterValue.CreateInitial(Configuration.Of(1, Seats), TableState.Empty);
    private ulong _sequence;

    public RegisterValue? Known => AnswersBringTable ? _value : null;

    /// <summary>Whether answers to changes bring the present table. Those of nodes with version 0.1 do not.</summary>
    public bool AnswersBringTable { get; set; } = true;

    public int Changes { get; private set; }

    public int Reads { get; private set; }

    /// <summary>Runs before a change is decided; may change the table itself, throw or wait.</summary>
    public Func<TableChange, Task> BeforeChange { get; set; } = _ => Task.CompletedTask;

    /// <summary>Runs after a change is decided, before its caller continues.</summary>
    public Action<TableState> AfterChange { get; set; } = _ => { };

    /// <summary>Runs before a read; may throw or wait.</summary>
    public Func<Task> BeforeRead { get; set; } = () => Task.CompletedTask;

    public TableState Table => (TableState)_value.State;

    /// <summary>The result that changes return instead of the real one.</summary>
    public byte[]? Answer { get; set; }

    public void Dispose() => _line.Dispose();

    public async ValueTask<ReadOnlyMemory<byte>> ChangeAsync(ReadOnlyMemory<byte> body, TimeSpan timeout, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        Assert.True(timeout > TimeSpan.Zero);
        Changes++;
        if (TableFormat.TryReadChange(body.Span, out var change))
        {
            await BeforeChange(change);
        }

        var result = Answer ?? Decide(body);
        AfterChange(Table);
        return result;
    }

    public async ValueTask<RegisterValue> ReadAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        Assert.True(timeout > TimeSpan.Zero);
        Reads++;
        await BeforeRead();
        lock (_gate)
        {
            return _value;
        }
    }

    public async ValueTask<IAsyncDisposable> TakeTurnAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        var hasTurn = await _line.WaitAsync(timeout, cancellationToken);
        return new Turn(hasTurn ? _line : null);
    }

    /// <summary>Applies a change of another client.</summary>
    public TableResult Decide(TableChange change)
    {
        Assert.True(TableFormat.TryReadResult(Decide(TableFormat.Encode(change)).Span, out var result));
        return result;
    }

    private ReadOnlyMemory<byte> Decide(ReadOnlyMemory<byte> body)
    {
        lock (_gate)
        {
            var state = _value.State.Apply(body.Span, out var result);
            if (!ReferenceEquals(state, _value.State))
            {
                var change = new Change(new ChangeId(TestNodes.Instance('a'), ++_sequence), _sequence, body);
                _value = new RegisterValue
                {
                    HistoryId = _value.HistoryId,
                    Configuration = _value.Configuration,
                    Position = _value.Position.After(new Batch { Changes = [change] }),
                    Sessions = _value.Sessions,
                    State = state,
                };
            }

            return result;
        }
    }

    private sealed class Turn(SemaphoreSlim? line) : IAsyncDisposable
    {
        public ValueTask DisposeAsync()
        {
            line?.Release();
            return ValueTask.CompletedTask;
        }
    }
}
