using System.Collections.Immutable;
using Gossip.Runtime;
using Gossip.Silos;

namespace Gossip.Messaging;

/// <summary>A condition of <c>Target.Where</c>. Those of equal filters are equal.</summary>
internal sealed record MemberCondition
{
    private readonly MetadataFilter? _filter;
    private readonly Func<ClusterMember, bool>? _predicate;
    private readonly string? _description;

    public MemberCondition(MetadataFilter filter)
    {
        ArgumentNullException.ThrowIfNull(filter);
        _filter = filter;
    }

    public MemberCondition(Func<ClusterMember, bool> predicate, string description)
    {
        _predicate = predicate;
        _description = description;
    }

    public string Text => _filter?.ToString() ?? _description ?? "";

    /// <summary>Whether the view alone decides. A predicate can also read other state.</summary>
    public bool IsPure => _filter is not null;

    /// <summary>Whether the condition has a key, in any case. Of a predicate, only the source text is known.</summary>
    public bool Names(string key) =>
        _filter is null ? Text.Contains($"\"{key}\"", StringComparison.OrdinalIgnoreCase) : key.Equals(_filter.Key, StringComparison.OrdinalIgnoreCase);

    public bool Matches(ClusterMember member) => _filter?.Matches(member) ?? _predicate!(member);

    public bool Equals(MemberCondition? other) => _filter?.Identity == other?._filter?.Identity && _predicate == other?._predicate;

    public override int GetHashCode() => HashCode.Combine(_filter?.Identity, _predicate);
}

/// <summary>Keeps those recipients of a target that meet a condition. One that this node does not know stays, so that the result names it.</summary>
internal sealed class FilteredTarget(Target among, MemberCondition condition) : Target
{
    internal override bool MayIncludeSender => among.MayIncludeSender;

    internal override bool IsGroup => among.IsGroup;

    internal override SelectorDescription? SelectorDescription => new MetadataSelectorDescription(among, condition);

    internal override object? CacheKey { get; } = condition.IsPure && among.CacheKey is { } key ? new Key(key, condition) : null;

    internal override ImmutableArray<Recipient> Resolve(INodeContext host, RoutingSnapshot routing, RecipientCache cache)
    {
        var known = cache.For(routing, changes: 0);
        if (CacheKey is not null && known.TryGet(CacheKey, out var cached))
        {
            return cached;
        }

        var recipients = among.Resolve(host, routing, cache).RemoveAll(IsLeftOut);
        return CacheKey is null ? recipients : known.Add(CacheKey, recipients, recipients.Length);
    }

    internal override IEnumerable<Recipient> Select(RoutingSnapshot routing) => among.Select(routing).Where(recipient => !IsLeftOut(recipient));

    private protected override Target AddSender() => new FilteredTarget(among.IncludingSelf(), condition);

    /// <summary>A client has no metadata.</summary>
    private bool IsLeftOut(Recipient recipient) => recipient.Member is { } member ? !condition.Matches(member) : recipient.IsClient;

    private sealed record Key(object Among, MemberCondition Condition);
}
