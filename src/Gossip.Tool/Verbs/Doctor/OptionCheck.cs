using System.Net;
using System.Net.Sockets;

namespace Gossip.Tool;

/// <summary>Shows the options that must agree with those of other nodes, and tests the bind address. It contacts no node.</summary>
internal static class OptionCheck
{
    public static IEnumerable<Finding> Run(GossipOptions options, LocalSilo? silo)
    {
        yield return new(
            "names",
            Severity.Good,
            $"ClusterName is '{options.ClusterName}'{(options.ServiceId.Length > 0 ? $", ServiceId is '{options.ServiceId}'" : "")}. "
            + "They must be the same on all nodes.");
        var keys = options.EncryptionKeys.Select(static key => GossipKeys.Describe(key)).Select(static key => $"{key.Id} ({key.Fingerprint})");
        yield return options.EncryptionKeys.Count > 0
            ? new("keys", Severity.Good, $"{string.Join(", ", keys)}. All nodes must have the first key.")
            : new("keys", Severity.Note, "No keys are configured, so traffic is not encrypted, and nodes with EncryptionKeys refuse this node.");
        yield return CheckBindAddress(options, silo);
    }

    /// <summary>Checks whether the application's bind address is available, by binding to it.</summary>
    private static Finding CheckBindAddress(GossipOptions options, LocalSilo? silo)
    {
        if (options.BindAddress is null && silo is not null)
        {
            return new("port", Severity.Good, $"This machine listens at {silo.Listener}, the gossip port of its silo.");
        }

        if (options.BindAddress is null)
        {
            return new("port", Severity.Note, "BindAddress is not set, so the node listens on loopback, and other machines cannot reach it. "
                + "A client needs no address, and a silo with AddGossip() listens at its own.");
        }

        if (!IPEndPoint.TryParse(options.BindAddress, out var endpoint) || endpoint.Port == 0)
        {
            return new("port", Severity.Note, $"BindAddress is {options.BindAddress}. It was not tested, because it is not an IP address with a fixed port.");
        }

        try
        {
            using var tcp = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            using var udp = new Socket(endpoint.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            tcp.Bind(endpoint);
            udp.Bind(endpoint);
            return new("port", Severity.Good, $"{endpoint} is free for both TCP and UDP.");
        }
        catch (SocketException e) when (e.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            return new(
                "port",
                Severity.Note,
                $"{endpoint} is in use. That is expected if the node is running. Otherwise, stop the other process or change BindAddress.");
        }
        catch (SocketException e)
        {
            return new(
                "port",
                Severity.Problem,
                $"This machine cannot listen at {endpoint}: {e.Message}. Set BindAddress to an address of this machine, or to 0.0.0.0:{endpoint.Port}.");
        }
    }
}
