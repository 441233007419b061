using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.WebFarm.Tests;

internal static class KeyLoss
{
    /// <summary>Lets the host start without a data directory.</summary>
    public static IDataProtectionBuilder AcceptLoss(this IDataProtectionBuilder builder)
    {
        builder.Services.PostConfigure<GossipOptions>(static options => options.Table!.AcceptLoss = true);
        return builder;
    }
}
