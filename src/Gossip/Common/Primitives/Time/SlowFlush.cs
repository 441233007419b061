namespace Gossip.Primitives;

/// <summary>A write to a data directory that has taken long.</summary>
/// <param name="Duration">How long it has taken.</param>
/// <param name="IsSingle">Whether it has ended, and no other one was slow just before. A pause of the process looks the same.</param>
internal readonly record struct SlowFlush(TimeSpan Duration, bool IsSingle);
