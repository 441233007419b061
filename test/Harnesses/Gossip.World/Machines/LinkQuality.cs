namespace Gossip.World;

/// <summary>The quality of the network between any two machines.</summary>
/// <param name="RoundTripMs">The round trip of an idle link.</param>
/// <param name="Mbit">What each machine can send, and receive, in Mbit/s.</param>
/// <param name="Loss">The share of the packets that are lost, in each direction.</param>
internal sealed record LinkQuality(int RoundTripMs, int Mbit, double Loss = 0)
{
    public TimeSpan RoundTrip => TimeSpan.FromMilliseconds(RoundTripMs);

    public TimeSpan TimeToSend(int bytes) => TimeSpan.FromMicroseconds(bytes * 8.0 / Mbit);

    public override string ToString() => $"{RoundTripMs} ms, {Mbit} Mbit/s, {Loss * 100:F0} % loss";
}
