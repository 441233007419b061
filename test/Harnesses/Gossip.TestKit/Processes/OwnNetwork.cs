using Gossip.Tests;

namespace Gossip.Packages.Tests;

/// <summary>
/// A loopback network without other programs, for programs that use their default ports. It is a network namespace of Linux, which exists as long as
/// its process.
/// </summary>
internal sealed class OwnNetwork : IAsyncDisposable
{
    private const string IsUp = "up";
    private const string TurnOn = "ip link set lo up";

    private readonly TestProcess _holder;

    private OwnNetwork(TestProcess holder) => _holder = holder;

    public static async Task<OwnNetwork> CreateAsync()
    {
        Skipping.Unless(await CanCreateAsync(), "A network namespace needs Linux with util-linux and iproute2, and root.");
        var network = new OwnNetwork(TestProcess.Start("unshare", "--net", "sh", "-c", $"{TurnOn} && echo {IsUp} && exec cat"));
        await network._holder.WhenAsync(IsUp);
        return network;
    }

    /// <summary>Starts a program of .NET there.</summary>
    public TestProcess Start(string program, params string[] arguments) =>
        TestProcess.Start("nsenter", ["--target", $"{_holder.Id}", "--net", "dotnet", program, .. arguments]);

    /// <summary>Adds an address that programs do not take for loopback.</summary>
    public async Task AddAddressAsync(string address)
    {
        await using var ip = TestProcess.Start("nsenter", "--target", $"{_holder.Id}", "--net", "ip", "address", "add", address, "dev", "lo");
        Xunit.Assert.True(await ip.WaitForExitAsync() == 0, ip.Output);
    }

    public ValueTask DisposeAsync() => _holder.DisposeAsync();

    private static async Task<bool> CanCreateAsync()
    {
        if (!OperatingSystem.IsLinux())
        {
            return false;
        }

        await using var attempt = TestProcess.Start("sh", "-c", $"unshare --net {TurnOn}");
        return await attempt.WaitForExitAsync() == 0;
    }
}
