using System.Diagnostics;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;

// These classes are written as applications write them, and their stored names must not change.
#pragma warning disable CA1822, CA1852, IDE0032, IDE0044, IDE0052, IDE0060, MA0002, MA0009, MA0023

namespace Gossip.SiloProgram.Survey;

internal sealed class Invoice
{
    private readonly List<string> _events = [];

    public bool IsPaid { get; set; }

    [JsonIgnore]
    [Newtonsoft.Json.JsonIgnore]
    public IReadOnlyList<string> DomainEvents => _events;

    public Invoice Pay()
    {
        IsPaid = true;
        _events.Add("paid");
        return this;
    }
}

internal sealed class Draft
{
    private bool _isDirty;

    public string Text { get; set => (field, _isDirty) = (value, true); } = "";

    public Draft MarkClean() => (_isDirty = false, this).Item2;
}

internal sealed class Roster
{
    private HashSet<string>? _index;

    public List<string> Names { get; set; } = [];

    public Roster Ask(string name) => ((_index ??= [.. Names]).Contains(name), this).Item2;
}

internal sealed class Route
{
    private Regex? _regex;

    public string Pattern { get; set; } = "";

    public Route Use() => ((_regex ??= new(Pattern)).IsMatch("aa"), this).Item2;
}

internal sealed class Filter
{
    private Regex? _compiled;

    public string Pattern { get; set; } = "";

    private Regex Matcher => _compiled ??= new(Pattern);

    public Filter Use() => (Matcher.IsMatch("aa"), this).Item2;
}

internal sealed class Quote
{
    private readonly DateTime _loadedAt = DateTime.UtcNow;

    public int Amount { get; set; }

    public bool IsStale() => DateTime.UtcNow - _loadedAt > TimeSpan.FromMinutes(1);
}

internal sealed class Job
{
    private readonly Stopwatch _clock = Stopwatch.StartNew();

    public string Name { get; set; } = "";

    public TimeSpan Age() => _clock.Elapsed;
}

internal sealed class Command
{
    private readonly TaskCompletionSource _done = new();

    public string Name { get; set; } = "";

    public Task WaitAsync() => _done.Task;
}

internal sealed class Article
{
    private readonly Lazy<List<string>> _tags = new();

    public string Title { get; set; } = "";

    public List<string> Tags => _tags.Value;
}
