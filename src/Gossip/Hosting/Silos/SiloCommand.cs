using System.Text.Json.Serialization;

namespace Gossip.Silos;

/// <summary>What a silo is asked to do. The numbers are on the wire.</summary>
internal enum SiloCommandKind
{
    Cordon = 1,
    Uncordon = 2,

    /// <summary>The silo answers when its view shows the sender as cordoned, and it has forgotten the addresses of the sender's grains.</summary>
    SeeCordon = 3,
    SeeNoCordon = 4,

    /// <summary>The silo starts a job, unless that is running.</summary>
    Start = 5,

    /// <summary>The silo answers at the job's end, or after a moment with its progress.</summary>
    Follow = 6,
    Cancel = 7,

    /// <summary>The silo forgets that some grains were on the sender's silo.</summary>
    Forget = 8,

    /// <summary>The sender stops. The silo begins no migration to it, and answers when those that are under way have ended.</summary>
    SeeStop = 9,
}

internal enum JobKind
{
    None = 0,
    Drain = 1,
    MisplacedGrains = 2,
}

/// <summary>A request to a silo, as JSON.</summary>
/// <param name="Kind">The command. A silo refuses one that it does not know.</param>
/// <param name="Job">The job to start, follow or cancel.</param>
internal sealed record SiloCommand(SiloCommandKind Kind, JobKind Job = JobKind.None)
{
    /// <summary>The silo's address, so that a restarted silo refuses a command for its predecessor.</summary>
    public string? Silo { get; init; }

    /// <summary>
    /// With <see cref="SiloCommandKind.SeeCordon"/>: whether the addresses stay, because the sender will name each grain that it deactivates.
    /// </summary>
    public bool KeepsAddresses { get; init; }

    /// <summary>The grains of <see cref="SiloCommandKind.Forget"/>.</summary>
    public GrainKey[]? Grains { get; init; }
}

/// <summary>The two parts of a grain's id. Neither need be text.</summary>
internal sealed record GrainKey(byte[] Type, byte[] Key);

/// <summary>A silo's reply: either a refusal, or the state of the job, if the command names one.</summary>
internal sealed record SiloCommandReply(
    string? Refusal = null, bool IsRunning = false, int Moved = 0, int Waiting = 0, GrainRow[]? Stayed = null, GrainRow[]? Deactivated = null);

/// <summary>The provider's <c>StayedGrains</c> or <c>DeactivatedGrains</c>, with the name of its reason.</summary>
internal sealed record GrainRow(string GrainClass, int Count, string Example, string Reason, string Explanation);

[JsonSerializable(typeof(SiloCommand))]
[JsonSerializable(typeof(SiloCommandReply))]
internal sealed partial class SiloCommandJson : JsonSerializerContext;
