using Gossip.Primitives;

namespace Gossip.PaxosHost;

/// <summary>Removes a voter that an operator has given up. The request to the voters is repeated until they have changed.</summary>
internal static class VoterRemoval
{
    /// <summary>The pause between two requests. A change of the voters usually takes a few round trips and disk flushes.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>Removes a node from the voters of the registers. Returns false if the node is no voter of any of them.</summary>
    public static async Task<bool> RunAsync(
        NodeId node, IReadOnlyList<RegisterHost> registers, TimeSpan timeout, TimeProvider time, CancellationToken cancellationToken)
    {
        var wasVoter = false;
        foreach (var host in registers)
        {
            await host.ProveMajorityAsync(timeout, cancellationToken).ConfigureAwait(false);
            var found = (await host.GetStatusAsync(cancellationToken).ConfigureAwait(false)).Voters.FirstOrDefault(voter => voter.Node == node);
            wasVoter |= found is not null;
            if (found is { State: TableVoterState.Serving })
            {
                throw new InvalidOperationException(
                    $"Node {node.DisplayName} was not removed, because it is an active voter of the {host.Role.Name}. "
                    + $"Stop the node first, or restart it with {nameof(TableOptions)}.{nameof(TableOptions.Votes)} set to false.");
            }
        }

        foreach (var host in registers)
        {
            var stopwatch = ValueStopwatch.StartNew(time);
            while (await host.Pump.InvokeAsync((engine, _) => engine.RequestRemoval(node), cancellationToken).ConfigureAwait(false))
            {
                if (stopwatch.Elapsed >= timeout)
                {
                    throw host.Role.CreateUnavailableException(
                        $"Node {node.DisplayName} was still a voter of the {host.Role.Name} after {timeout}. It may have returned, "
                        + "or the other voters may be unavailable. Check the status of the voters, and try again.",
                        true);
                }

                await Task.Delay(Pause, time, cancellationToken).ConfigureAwait(false);
            }
        }

        return wasVoter;
    }
}
