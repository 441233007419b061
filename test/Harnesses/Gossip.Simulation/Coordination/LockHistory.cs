using Gossip.Coordination;

namespace Gossip.Simulation.Coordination;

/// <summary>The holders of all locks in true time. It throws when two nodes hold a lock that they may not share, or when a token does not rise.</summary>
internal sealed class LockHistory
{
    public const string Exclusion = "exclusion";
    public const string Tokens = "tokens";
    public const string Fencing = "fencing";

    private readonly List<LockInterval> _held = [];
    private readonly Dictionary<string, long> _tokens = new(StringComparer.Ordinal);
    private readonly List<(string Name, long Token, long Version)> _writes = [];

    public int Grants { get; private set; }

    public int Losses { get; set; }

    public void Begin(CoordinationNode node, string name, LockSharing terms, long token)
    {
        Grants++;
        _held.RemoveAll(held => !held.Node.IsLeaseValid || held.Life != held.Node.Life);
        var others = _held.FindAll(held => held.Name == name);
        if (others.Exists(held => held.Terms.IsShared != terms.IsShared) || (!terms.IsShared && others.Count >= terms.Permits))
        {
            throw new ViolationException(
                Exclusion,
                $"node {node.Index} was granted {name} with token {token}, "
                + $"and {string.Join(", ", others.Select(held => $"node {held.Node.Index} holds it with {held.Token}"))}");
        }

        if (terms == LockSharing.Exclusive && _tokens.TryGetValue(name, out var last) && token <= last)
        {
            throw new ViolationException(Tokens, $"node {node.Index} was granted {name} with token {token} after {last}");
        }

        _tokens[name] = token;
        _held.Add(new LockInterval(node, node.Life, name, terms, token));
    }

    public void End(long token) => _held.RemoveAll(held => held.Token == token);

    public void EndAll(CoordinationNode node) => _held.RemoveAll(held => held.Node == node);

    /// <summary>Records a write that succeeded on the condition that a lock was held.</summary>
    public void Write(string name, long token, long version) => _writes.Add((name, token, version));

    /// <summary>Checks that no write of an earlier holder came after one of a later holder.</summary>
    public void CheckWrites()
    {
        foreach (var writes in _writes.GroupBy(static write => write.Name))
        {
            var highest = 0L;
            foreach (var write in writes.OrderBy(static write => write.Version))
            {
                if (write.Token < highest)
                {
                    throw new ViolationException(Fencing, $"{write} came after a write with token {highest}");
                }

                highest = write.Token;
            }
        }
    }

    private sealed record LockInterval(CoordinationNode Node, int Life, string Name, LockSharing Terms, long Token);
}
