using Gossip;

namespace Samples;

/// <summary>
/// Shows nodes that authenticate each other with certificates, each valid for one node only. Certificates can be used with or without shared
/// encryption keys. Without shared keys, the nodes send no UDP datagrams, and all traffic uses TLS.
/// </summary>
internal static class MutualTls
{
    public static async Task ShowAsync(Checklist checklist, CancellationToken token)
    {
        var folder = Directory.CreateTempSubdirectory("gossip-secure-");
        try
        {
            await ShowAsync(checklist, folder.FullName, token);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static async Task ShowAsync(Checklist checklist, string folder, CancellationToken token)
    {
        using var ours = new Authority("the shop's authority");
        using var theirs = new Authority("another authority");
        var trusted = Path.Combine(folder, "authorities.pem");
        await File.WriteAllTextAsync(trusted, ours.RootPem, token);
        var (shopId, stockId) = (NewId(), NewId());

        await using var shop = await StartAsync(shopId, ours, shopId, null);
        var seed = shop.View.Local.Address.ToString();
        await using var stock = await StartAsync(stockId, ours, stockId, seed);
        stock.Messages.Handle<Order>(static (_, _, _) => default);
        await shop.WaitForMembersAsync(2, token);
        checklist.Check("certificates", await SendsAsync(), "two nodes identify each other by certificates, and communicate over TLS only");

        await using (var stranger = await StartAsync(NewId(), theirs, null, null))
        {
            var refused = (await stranger.JoinAsync([seed], token))[0];
            checklist.Check("foreign", refused.Failure == JoinFailure.CertificateRefused && shop.View.Members.Length == 2, refused.Error?.Message ?? "was accepted");
        }

        await using (var impostor = await StartAsync(NewId(), ours, stockId, null))
        {
            var refused = (await impostor.JoinAsync([seed], token))[0];
            checklist.Check("impostor", refused.Failure == JoinFailure.NodeIdRefused && shop.View.Members.Length == 2, refused.Error?.Message ?? "was accepted");
        }

        // Renew a certificate by overwriting its file. Open connections stay open. New connections, such as those of the node that joins
        // next, use the new certificate.
        ours.Issue(FileOf(shopId), shopId);
        await using var till = await StartAsync(NewId(), ours, null, seed);
        await shop.WaitForMembersAsync(3, token);
        checklist.Check("renewed", await SendsAsync(), "a certificate was replaced without a restart, and a third node joined");

        async Task<bool> SendsAsync() => (await shop.Messages.SendAsync(Target.Node(stockId), new Order("a chair"), cancellationToken: token)).Succeeded;

        string FileOf(NodeId node) => Path.Combine(folder, $"{node}.pem");

        Task<GossipNode> StartAsync(NodeId node, Authority issuer, NodeId? certified, string? seed)
        {
            issuer.Issue(FileOf(node), certified ?? node);
            var options = new GossipOptions
            {
                ClusterName = "secure-tls",
                NodeId = node.ToString(),
                BindAddress = "127.0.0.1:0",
                Profile = GossipProfile.Local,
                Tls = new TlsOptions { CertificateFile = FileOf(node), AuthoritiesFile = trusted },
            };
            if (seed is not null)
            {
                options.Seeds.Add(seed);
            }

            return GossipNode.StartAsync(options, cancellationToken: token);
        }
    }

    private static NodeId NewId() => NodeId.Parse(Guid.NewGuid().ToString());
}
