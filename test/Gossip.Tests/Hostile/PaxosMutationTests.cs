using Gossip.Paxos;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Hostile;

/// <summary>Sends mutated packets and notices of every kind to the agreement engines of a running cluster. Nothing may throw.</summary>
[Long(IsPatient = true, IsSampled = true)]
public sealed class PaxosMutationTests
{
    /// <summary>
    /// Steps of one cluster. It bootstraps in the first ones and changes its voters in the middle.
    /// Mutated packets can stall it, so the next cluster starts then.
    /// </summary>
    private const int Steps = 300;

    private const int Copies = 2;
    private const int LeastDecided = 20;

    [Fact]
    public void Undisturbed_cluster_bootstraps_decides_and_changes_voters()
    {
        var wire = new PaxosWire(seed: 1);
        for (var step = 0; step < Steps; step++)
        {
            wire.Run(step);
        }

        Assert.True(wire.Decided > LeastDecided, $"{wire.Decided}");
        Assert.True(wire.Epoch > 1, $"{wire.Epoch}");
    }

    [Fact]
    public void Mutated_agreement_messages_throw_nothing()
    {
        var random = new Random(Fuzz.Seed);
        var (round, taken, refused, decided) = (0, 0, 0, 0);
        byte[] last = [];
        List<byte[]> golden = [];
        for (var cluster = 0; round < Fuzz.EngineRounds; cluster++)
        {
            var wire = new PaxosWire((ulong)(Fuzz.Seed + cluster));
            var victim = cluster % 4;
            golden.Clear();
            wire.BeforePacket = (to, from, packet) =>
                Mutate(to == victim, packet, packet.AsSpan(0, PacketHeader.Size).ToArray(), input => wire.Deliver(to, from, input));
            wire.BeforeNotice = (to, from, notice) => Mutate(to == victim, notice, [], input => wire.Tell(to, from, input));
            try
            {
                for (var step = 0; step < Steps && round < Fuzz.EngineRounds; step++)
                {
                    wire.Run(step);
                }
            }
            catch (Exception e)
            {
                Assert.Fail($"{Fuzz.Describe($"agreement, cluster {cluster}", round, last)} threw {e}");
            }

            decided += wire.Decided;
        }

        TestContext.Current.TestOutputHelper?.WriteLine($"{round} inputs of seed {Fuzz.Seed}: {taken} taken, {refused} refused, {decided} calls done.");
        Assert.True(taken > round / 20 && refused > round / 20, $"{taken} taken, {refused} refused"); // both happen often

        void Mutate(bool isVictim, byte[] original, byte[] head, Func<byte[], bool> deliver)
        {
            var body = original[head.Length..];
            if (golden.Count < 64)
            {
                golden.Add(body);
            }

            if (!isVictim)
            {
                return;
            }

            var mutator = new Mutator([body, golden[random.Next(golden.Count)]], random);
            for (var i = 0; i < Copies; i++)
            {
                last = [.. head, .. mutator.Next()];
                round++;
                if (deliver(last))
                {
                    taken++;
                }
                else
                {
                    refused++;
                }
            }
        }
    }

    /// <summary>No correct node sends these requests to a slot of a bootstrap list.</summary>
    [Fact]
    public void Acceptor_in_a_bootstrap_slot_refuses_stage_and_install()
    {
        var seats = new BootstrapList("cluster", ["a", "b", "c"]);
        var acceptor = new Acceptor(new AcceptorId(NodeId.Derive("t", "a"), Guid.NewGuid()));
        var empty = RegisterValue.CreateInitial(seats.Configuration, Gossip.Tables.TableState.Empty);
        Assert.NotNull(acceptor.Bind(seats.Id, seats.VoterAt(0), empty));
        foreach (var request in new AcceptorRequest[] { new StageRequest(Ballot.None, empty), new InstallRequest(Ballot.None, empty) })
        {
            Assert.Null(acceptor.Handle(request with { Register = new RegisterId(seats.Id, 0), To = seats.VoterAt(0) }, out var reply));
            Assert.IsType<NoAcceptorReply>(reply);
        }
    }
}
