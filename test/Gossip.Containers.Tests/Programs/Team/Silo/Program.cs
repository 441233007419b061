using System.Net;
using Gossip;
using Orleans.Clustering.Gossip;
using Orleans.Configuration;

// The variable InCode chooses what this silo sets in its code.
var builder = Host.CreateApplicationBuilder(args);
var inCode = builder.Configuration["InCode"];
builder.UseOrleans(silo =>
{
    silo.UseGossipClustering(ConfigureGossip);
    ConfigureOrleans(silo);
});
builder.Build().Run();

void ConfigureGossip(GossipClusteringOptions options)
{
    var table = options.Table!;
    switch (inCode)
    {
        case "production":
            options.BindAddress = "0.0.0.0:11511";
            Array.ForEach(["127.0.0.4", "127.0.0.5", "127.0.0.6"], options.Seeds.Add);
            options.AllowedNetworks.Add("127.0.0.0/24");
            options.Tls = new TlsOptions { CertificateFile = "/secrets/tls.pem" };
            options.DeathVotes = DeathVotes.AfterSilence(TimeSpan.FromSeconds(30));
            table.DataDirectory = "/var/lib/shop/table";
            table.Founding = TableFounding.Never;
            table.MinVoters = 3;
            break;
        case "Never":
            table.Founding = TableFounding.Never;
            break;
        case "BindAddress":
            options.BindAddress = "127.0.0.1:11511";
            break;
        case "WithPorts":
            options.BindAddress = "0.0.0.0:12000";
            break;
        case "Votes":
            table.Votes = false;
            break;
        case "InitialNodes":
            table.InitialNodes = 5;
            break;
        case "EncryptionKeys":
            options.EncryptionKeys.Clear();
            options.EncryptionKeys.Add(Convert.ToBase64String([.. Enumerable.Range(1, 32).Select(static number => (byte)number)]));
            break;
        case "AcceptApplicationVersion":
            options.ApplicationVersion = "2";
            options.AcceptApplicationVersion = static version => version == "2";
            break;
    }
}

void ConfigureOrleans(ISiloBuilder silo)
{
    switch (inCode)
    {
        case "production":
            silo.Configure<ClusterOptions>(static options => options.ClusterId = options.ServiceId = "shop");
            break;
        case "AdvertisedIPAddress":
            silo.Configure<EndpointOptions>(static options => options.AdvertisedIPAddress = IPAddress.Loopback);
            break;
        case "gateway":
            silo.Configure<EndpointOptions>(static options => options.GatewayPort = 31000);
            break;
        case "failing task":
            silo.AddStartupTask(static (_, _) => throw new InvalidOperationException("The price list is missing."));
            break;
    }
}
