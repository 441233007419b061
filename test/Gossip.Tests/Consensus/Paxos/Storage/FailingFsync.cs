using System.Runtime.InteropServices;

namespace Gossip.Tests.Paxos.Storage;

/// <summary>Makes the Linux kernel answer fsync and fdatasync with an error, by a seccomp filter. A filter cannot be removed.</summary>
internal static class FailingFsync
{
    public const int InputOutputError = 5;
    public const int InvalidArgument = 22;
    public const int NoSpace = 28;
    public const int ReadOnlyFileSystem = 30;

    private const string Missing = "Only Linux with seccomp, on x64 or Arm64, lets a test make fsync fail.";
    private const int NoNewPrivileges = 38;
    private const int SetFilter = 1;
    private const int AllThreads = 1;
    private const ushort LoadCallNumber = 0x20;
    private const ushort JumpIfEqual = 0x15;
    private const ushort Return = 0x06;
    private const uint Allow = 0x7FFF0000;
    private const uint Fail = 0x00050000;

    private static (int Fsync, int Fdatasync, int Prctl, int Seccomp)? Calls =>
        !OperatingSystem.IsLinux() ? null : RuntimeInformation.ProcessArchitecture switch
        {
            System.Runtime.InteropServices.Architecture.X64 => (74, 75, 157, 317),
            System.Runtime.InteropServices.Architecture.Arm64 => (82, 83, 167, 277),
            _ => null,
        };

    /// <summary>Runs an action on a new thread, whose flushes fail. The action must not start other threads, because they would inherit the filter.</summary>
    /// <returns>The exception of the action, or null.</returns>
    public static Exception? OnThread(int error, Action action)
    {
        Exception? thrown = null;
        var isInstalled = false;
        var thread = new Thread(() =>
        {
            isInstalled = TryInstall(error, flags: 0);
            thrown = isInstalled ? Xunit.Record.Exception(action) : null;
        });
        thread.Start();
        thread.Join();
        Skipping.Unless(isInstalled, Missing);
        return thrown;
    }

    /// <summary>Makes all flushes fail for the rest of this process.</summary>
    public static void InProcess(int error) => Xunit.Assert.True(TryInstall(error, AllThreads), Missing);

    public static void SkipIfMissing() => OnThread(InputOutputError, static () => { });

    private static bool TryInstall(int error, int flags)
    {
        if (Calls is not { } calls)
        {
            return false;
        }

        var filter = GC.AllocateArray<Instruction>(5, pinned: true);
        filter[0] = new(LoadCallNumber, 0, 0, 0);
        filter[1] = new(JumpIfEqual, 2, 0, (uint)calls.Fsync);
        filter[2] = new(JumpIfEqual, 1, 0, (uint)calls.Fdatasync);
        filter[3] = new(Return, 0, 0, Allow);
        filter[4] = new(Return, 0, 0, Fail | (uint)error);
        nint[] program = [filter.Length, Marshal.UnsafeAddrOfPinnedArrayElement(filter, 0)];
        var isInstalled = Call(calls.Prctl, NoNewPrivileges, 1, null, 0, 0) == 0 && Call(calls.Seccomp, SetFilter, flags, program, 0, 0) == 0;
        GC.KeepAlive(filter);
        return isInstalled;
    }

    [DllImport("libc", EntryPoint = "syscall")]
    private static extern nint Call(nint number, nint first, nint second, nint[]? third, nint fourth, nint fifth);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Instruction(ushort Code, byte SkipIfTrue, byte SkipIfFalse, uint Value);
}
