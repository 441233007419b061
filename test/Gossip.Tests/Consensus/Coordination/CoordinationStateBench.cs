using System.Text;
using Gossip.Coordination;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>A state of locks and store, with a short way to each operation.</summary>
public abstract class CoordinationStateBench
{
    protected static readonly TimeSpan LeaseTime = TimeSpan.FromSeconds(10);

    private protected CoordinationState State { get; set; } = CoordinationState.Empty;

    private protected static NodeInstance Node(int number) => new(new NodeId(new UInt128(0, (ulong)number)), 1);

    private protected long Open(int node) => Apply(new OpenLease(Node(node), LeaseTime, "")).Number;

    private protected CoordinationResult Request(long lease, long request, string name, LockSharing? terms = null, bool waits = true) =>
        Apply(new RequestLock(lease, request, name, terms ?? LockSharing.Exclusive, waits));

    private protected void Release(long lease, long request) => Assert.Equal(CoordinationOutcome.Done, Apply(new ReleaseLock(lease, request)).Outcome);

    private protected CoordinationResult Set(string key, string value) => Write([], new SetEntry(key, PayloadKind.Text, Encoding.UTF8.GetBytes(value)));

    private protected string? Get(string key) => State.Find(key) is { } entry ? Encoding.UTF8.GetString(entry.Value.Span) : null;

    private protected CoordinationResult Write(StoreCondition[] conditions, params StoreEdit[] edits) => Apply(new WriteStore([.. conditions], [.. edits]));

    private protected long[] HoldersOf(string name) => [.. State.FindLock(name)!.Holders.Values.Select(request => request.Lease)];

    /// <summary>Applies an operation as voters do: from its bytes.</summary>
    private protected CoordinationResult Apply(CoordinationChange change)
    {
        State = (CoordinationState)State.Apply(OperationFormat.Encode(change), out var bytes);
        Assert.True(OperationFormat.TryReadResult(bytes.Span, out var result));
        return result;
    }
}
