using System.Collections.Immutable;

namespace Gossip.Twins.Tests.Procedures;

/// <summary>Where an application chooses its providers.</summary>
public enum ChosenIn
{
    Code,
    Configuration,
}

/// <summary>The calls and settings of one version of the application.</summary>
internal sealed record Release(ChosenIn Chosen, ShopRole Role = ShopRole.Silo)
{
    private const string Ours = "Gossip";

    /// <summary>Gets the path of a build with a released library, or null for today's.</summary>
    public string? Program { get; init; }

    public ImmutableList<Call> Calls { get; private init; } = [];

    public ImmutableDictionary<string, string> Settings { get; private init; } =
        ImmutableDictionary<string, string>.Empty.Add("Orleans:ClusterId", "shop").Add("Orleans:ServiceId", "shop");

    /// <summary>Gets the silos of a cluster without a database, with their reminders in the store.</summary>
    public static Release WithoutDatabase(ChosenIn chosen) =>
        new Release(chosen).Set(Manual.ReadSettings("clustering.md", "Several machines")).Choose(Call.GossipClustering).Choose(Call.GossipReminders);

    /// <summary>Gets a client of a cluster without a database. It has only the ids and the seeds.</summary>
    public static Release GossipClient(ChosenIn chosen) => new Release(chosen, ShopRole.Client)
        .Set(Manual.ReadSettings("clustering.md", "Several machines")).Unset("Gossip:BindAddress").Unset("Gossip:Table:DataDirectory")
        .Choose(Call.GossipClustering);

    /// <summary>Adds a call after all others.</summary>
    public Release Add(Call call) => this with { Calls = Calls.Add(call) };

    public Release Remove(Call call) => this with { Calls = Calls.Remove(call) };

    /// <summary>Chooses a provider, by its call or by its section.</summary>
    public Release Choose(Call provider)
    {
        if (Chosen == ChosenIn.Code)
        {
            return Add(provider);
        }

        var (section, type) = SectionOf(provider);
        var release = Set($"{section}:ProviderType", type);
        return type == Ours ? release : release.Set($"{section}:ConnectionName", ShopProtocol.Database);
    }

    /// <summary>Undoes <see cref="Choose"/>.</summary>
    public Release Drop(Call provider) => Chosen == ChosenIn.Code ? Remove(provider) : Unset(SectionOf(provider).Section);

    /// <summary>Turns on the store beside a database.</summary>
    public Release WithStore() =>
        Chosen == ChosenIn.Code ? Add(Call.StoreOptions) : Set("Gossip:Table:InitialNodes", "3").Set("Gossip:Table:DataDirectory", "data");

    /// <summary>Lets silos with empty data directories create their table.</summary>
    public Release WithFounding() => Set("Gossip:Table:Founding", "Seeds");

    public Release WithNever() => Set("Gossip:Table:Founding", "Never");

    public Release WithMinVoters() => Set("Gossip:Table:MinVoters", "3");

    public Release Set(string key, string value) => this with { Settings = Settings.SetItem(key, value) };

    public Release Set(IEnumerable<KeyValuePair<string, string>> settings) => this with { Settings = Settings.SetItems(settings) };

    public Release Unset(string section) =>
        this with { Settings = Settings.RemoveRange(Settings.Keys.Where(key => $"{key}:".StartsWith($"{section}:", StringComparison.Ordinal))) };

    private static (string Section, string Type) SectionOf(Call provider) => provider switch
    {
        Call.RedisClustering => ("Orleans:Clustering", "Redis"),
        Call.AzureClustering => ("Orleans:Clustering", "AzureTableStorage"),
        Call.GossipClustering => ("Orleans:Clustering", Ours),
        Call.RedisReminders => ("Orleans:Reminders", "Redis"),
        Call.AzureReminders => ("Orleans:Reminders", "AzureTableStorage"),
        Call.GossipReminders => ("Orleans:Reminders", Ours),
        Call.RedisStorage => ($"Orleans:GrainStorage:{ShopProtocol.DatabaseStorage}", "Redis"),
        Call.GossipStorage => ($"Orleans:GrainStorage:{ShopProtocol.StoreStorage}", Ours),
        _ => throw new ArgumentOutOfRangeException(nameof(provider), provider, "This call chooses no provider."),
    };
}
