using System.ComponentModel;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Twins.Tests;

/// <summary>Creates a network interface whose IP packets this process reads and writes. Needs Linux and root. Orleans.Bench compiles this file too.</summary>
internal static class TunDevice
{
    public const string Name = "uplink";

    // From linux/if.h and linux/if_tun.h.
    private const int RequestBytes = 40;
    private const int FlagsOffset = 16;
    private const short TunWithoutPacketInfo = 0x1001;
    private const uint SetInterface = 0x400454CA;

    /// <summary>Uses a thread of its own, which stays in the namespace until it ends.</summary>
    /// <param name="network">The file of a network namespace.</param>
    public static Task<FileStream> CreateAsync(string network) =>
        Task.Factory.StartNew(() => Create(network), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static FileStream Create(string network)
    {
        using var target = File.OpenHandle(network);
        Check(EnterNamespace(target, kind: 0));
        var device = new FileStream("/dev/net/tun", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite, bufferSize: 0);
        var request = new byte[RequestBytes];
        Encoding.ASCII.GetBytes(Name, request);
        BitConverter.TryWriteBytes(request.AsSpan(FlagsOffset), TunWithoutPacketInfo);
        Check(Control(device.SafeFileHandle, SetInterface, request));
        return device;
    }

    private static void Check(int result)
    {
        if (result != 0)
        {
            throw new Win32Exception();
        }
    }

    [DllImport("libc", EntryPoint = "setns", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int EnterNamespace(SafeFileHandle target, int kind);

    [DllImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Control(SafeFileHandle device, nuint command, byte[] request);
}
