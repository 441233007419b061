namespace Gossip.SiloProgram.Shop;

/// <summary>A way in which applications keep the state of a grain.</summary>
internal enum LedgerKind
{
    Plain,

    /// <summary>A <c>Grain&lt;T&gt;</c> whose state lacks <c>[GenerateSerializer]</c>.</summary>
    NoSerializer,

    /// <summary>The state has a private JSON member. In the next two kinds, a nested type and a subclass have it.</summary>
    PrivateMember,
    NestedMember,
    SubclassMember,

    /// <summary>Saves only in <c>OnDeactivateAsync</c>.</summary>
    Deactivation,

    /// <summary>Saves only in <c>DisposeAsync</c>.</summary>
    Disposal,

    /// <summary>Chooses its row in <c>OnActivateAsync</c>, by the <c>RequestContext</c>.</summary>
    Tenant,

    /// <summary>Loads its row in <c>OnActivateAsync</c>, and implements <c>IGrainMigrationParticipant</c> to carry it.</summary>
    Asking,
}

internal enum LedgerLoad
{
    /// <summary>Gets no call while silos stop or start.</summary>
    Idle,
    Busy,
}

/// <summary>The key of a ledger grain.</summary>
internal sealed record LedgerKey(LedgerKind Kind, LedgerLoad Load, int Number)
{
    /// <summary>The number of ledgers of one kind and load.</summary>
    public const int PerKind = 40;

    public static IEnumerable<LedgerKey> AllOf(LedgerLoad load) =>
        from kind in Enum.GetValues<LedgerKind>()
        from number in Enumerable.Range(0, PerKind)
        select new LedgerKey(kind, load, number);

    public override string ToString() => $"{Kind}-{Load}-{Number}";
}
