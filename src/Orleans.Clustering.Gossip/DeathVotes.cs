using System.ComponentModel;
using System.Globalization;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// When a silo votes to declare another silo dead, ahead of Orleans' own probes. In configuration, write <c>None</c>, <c>OnProof</c>, or a timeout such as
/// <c>15s</c>.
/// </summary>
[TypeConverter(typeof(DeathVotesConverter))]
public readonly record struct DeathVotes
{
    /// <summary>The silo casts no such votes. Orleans' probes find all deaths, as they do without this library.</summary>
    public static DeathVotes None { get; } = new() { IsNone = true };

    /// <summary>The silo votes if the other silo's process has provably exited, or if it is unresponsive and the platform no longer lists it.</summary>
    public static DeathVotes OnProof => default;

    /// <summary>The time that was given to <see cref="AfterSilence"/>, or null.</summary>
    public TimeSpan? Silence { get; private init; }

    private bool IsNone { get; init; }

    /// <summary>
    /// The silo votes on proof, and also if no port of the other silo has accepted a connection for some time. That finds a lost host sooner. The price is
    /// that a healthy silo is declared dead if its machine freezes, or is partitioned, for that long.
    /// </summary>
    /// <param name="silence">The time. Must be at least a second, and at most an hour.</param>
    /// <returns>The setting.</returns>
    public static DeathVotes AfterSilence(TimeSpan silence) => new() { Silence = silence };

    /// <summary>Formats the setting as configuration takes it.</summary>
    /// <returns><c>None</c>, <c>OnProof</c>, or the timeout.</returns>
    public override string ToString() => this switch
    {
        { Silence: { } silence } => silence.ToString("c", CultureInfo.InvariantCulture),
        { IsNone: true } => nameof(None),
        _ => nameof(OnProof),
    };
}
