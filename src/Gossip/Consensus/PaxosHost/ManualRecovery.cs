using Gossip.Primitives;

namespace Gossip.PaxosHost;

/// <summary>Recovers a register unless it works, so that an operator need not know which of the registers is down.</summary>
internal static class ManualRecovery
{
    /// <summary>How long the voters have to prove that they work. It also lets a node that has just joined learn which voters are present.</summary>
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Returns the succession, or null if the voters answer. A refused recovery is repeated until <paramref name="timeout"/>, because the voters may only be
    /// slow, or gossip may not show their death yet.
    /// </summary>
    public static async Task<TableSuccession?> RunAsync(RegisterHost host, TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        var stopwatch = ValueStopwatch.StartNew(time);
        while (!await AnswersAsync(host, cancellationToken).ConfigureAwait(false))
        {
            try
            {
                return await new TableRecovery(host).RecoverAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (TableRecoveryException) when (stopwatch.Elapsed < timeout)
            {
                await Task.Delay(VoterRemoval.Pause, time, cancellationToken).ConfigureAwait(false);
            }
        }

        return null;
    }

    private static async Task<bool> AnswersAsync(RegisterHost host, CancellationToken cancellationToken)
    {
        try
        {
            await host.ProveMajorityAsync(ReadTimeout, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (GossipException e) when (e is not GossipStateException)
        {
            // Other members already use a successor with a majority. A recovery would create a second one.
            var rival = await host.Pump.InvokeAsync(static (engine, _) => engine.Diagnosis.DescribeSupersedingRegister(), cancellationToken)
                .ConfigureAwait(false);
            if (rival is not null)
            {
                throw;
            }

            return false;
        }
    }
}
