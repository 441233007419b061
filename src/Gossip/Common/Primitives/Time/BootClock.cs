using System.Runtime.InteropServices;

namespace Gossip.Primitives;

/// <summary>
/// Reads the platform's clock that cannot be set and keeps running while the machine sleeps. The monotonic clock of .NET stops during sleep on Linux and macOS.
/// </summary>
internal static partial class BootClock
{
    /// <summary>CLOCK_BOOTTIME of Linux.</summary>
    private const int LinuxBootTime = 7;

    /// <summary>CLOCK_MONOTONIC_RAW of macOS, which is its continuous time.</summary>
    private const int AppleContinuousTime = 4;

    private static readonly bool Exists = Probe();

    /// <summary>The time since the machine started, in units of 100 ns. Always 0 if the platform has no such clock.</summary>
    public static long Ticks => Exists ? Read() : 0;

    private static bool Probe()
    {
        try
        {
            return Read() > 0;
        }
        catch (Exception e) when (e is DllNotFoundException or EntryPointNotFoundException)
        {
            return false;
        }
    }

    private static long Read()
    {
        if (OperatingSystem.IsWindows())
        {
            return (long)GetTickCount64() * TimeSpan.TicksPerMillisecond;
        }

        if (OperatingSystem.IsLinux() || OperatingSystem.IsAndroid())
        {
            return ReadUnixClock(LinuxBootTime);
        }

        return OperatingSystem.IsMacOS() ? ReadUnixClock(AppleContinuousTime) : 0;
    }

    private static long ReadUnixClock(int clock) =>
        GetTime(clock, out var time) == 0 ? (time.Seconds * TimeSpan.TicksPerSecond) + (time.Nanoseconds / TimeSpan.NanosecondsPerTick) : 0;

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int GetTime(int clock, out TimeSpec time);

    /// <summary>Includes sleep and hibernation. Its steps of about 16 ms can only end a lease that much earlier.</summary>
    [LibraryImport("kernel32.dll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static partial ulong GetTickCount64();

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct TimeSpec(nint Seconds, nint Nanoseconds);
}
