using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Xunit;

namespace Gossip.Tests.Hosting;

/// <summary>A whole file can end up in a setting by mistake.</summary>
[Real]
public sealed class HugeSettingTests
{
    private const int LongestMessage = 10_000;

    [Fact]
    public async Task No_error_repeats_a_huge_value()
    {
        string[] parts = ["Messaging", "Streaming", "Table", "Tls", "Web"];
        var own = typeof(GossipOptions).GetProperties();
        var nested = own.Where(part => parts.Contains(part.Name)).SelectMany(
            static part => part.PropertyType.GetProperties(), static (part, option) => $"{part.Name}:{option.Name}");
        List<string> refused = [];
        List<string> wordy = [];
        foreach (var key in own.Select(static option => option.Name).Concat(nested).Append("Metadata:note"))
        {
            foreach (var value in new[] { new string('9', 100_000), string.Join(',', Enumerable.Repeat("a b'c/", 15_000)) })
            {
                if (await Record.ExceptionAsync(() => StartAsync(key, value)) is { } error)
                {
                    refused.Add(key);
                    wordy.AddRange(error.Message.Length > LongestMessage ? [$"{key}: {error.GetType().Name} {error.Message[..120]}"] : []);
                }
            }
        }

        Assert.True(wordy.Count == 0, string.Join('\n', wordy));
        Assert.True(refused.Distinct().Count() > 50, string.Join(' ', refused));
    }

    private static async Task StartAsync(string key, string value)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration["Gossip:BindAddress"] = "127.0.0.1:0";
        builder.Configuration[$"Gossip:{key}"] = value;
        builder.Services.AddGossip();
        using var host = builder.Build();
        await host.StartAsync(TestContext.Current.CancellationToken);
        await host.StopAsync(TestContext.Current.CancellationToken);
    }
}
