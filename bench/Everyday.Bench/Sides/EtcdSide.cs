using dotnet_etcd;
using Grpc.Core;

namespace Everyday.Bench.Sides;

/// <summary>A gRPC client of three etcd members, without encryption.</summary>
internal sealed class EtcdSide : Side
{
    private EtcdClient Client { get; set; } = null!;

    public override async Task StartAsync(AgentSettings settings)
    {
        Client = new EtcdClient(Servers.Url(settings.Ports[0]), configureChannelOptions: static options => options.Credentials = ChannelCredentials.Insecure);
        await Task.WhenAll(Keys.Select(key => Client.PutAsync(key, Value)));
    }

    public override Call Prepare(Work work) => work == Work.Set
        ? async turn => await Client.PutAsync(Key(turn), Value) is not null && Count()
        : async turn => (await Client.GetAsync(Key(turn))).Count == 1 && Count();
}
