using System.Runtime.InteropServices;

namespace Gossip.Tool;

/// <summary>The POSIX functions that .NET does not offer. The numbers are those of Linux and macOS.</summary>
internal static partial class Libc
{
    public const int SigHup = 1, SigInt = 2, SigQuit = 3, SigKill = 9, SigPipe = 13, SigTerm = 15, SigTtin = 21, SigTtou = 22;
    public const int Eintr = 4, Epipe = 32;
    public const int WaitNoHang = 1, WaitUntraced = 2;
    public const int OpenReadWrite = 2;
    public const short PollOut = 4, PollError = 8, PollHangup = 16;
    public const short SpawnSetGroup = 2, SpawnSetDefaultSignals = 4, SpawnSetSignalMask = 8;

    /// <summary>A size that fits every opaque structure used here. The largest is glibc's posix_spawnattr_t, with 336 bytes.</summary>
    public const int OpaqueSize = 512;

    private const string Name = "libc";

    public static int SigChld => OperatingSystem.IsLinux() ? 17 : 20;

    public static int SigCont => OperatingSystem.IsLinux() ? 18 : 19;

    public static int SigStop => OperatingSystem.IsLinux() ? 19 : 17;

    public static int SigBlock => OperatingSystem.IsLinux() ? 0 : 1;

    public static int Eagain => OperatingSystem.IsLinux() ? 11 : 35;

    /// <summary>Creates a sigset_t.</summary>
    public static byte[] SignalSet(params ReadOnlySpan<int> signals)
    {
        var set = new byte[OpaqueSize];
        foreach (var signal in signals)
        {
            _ = AddSignal(set, signal);
        }

        return set;
    }

    [LibraryImport(Name, EntryPoint = "posix_spawnp", StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Spawn(out int process, string file, Span<byte> actions, Span<byte> attributes, string?[] arguments, string?[] environment);

    [LibraryImport(Name, EntryPoint = "posix_spawnattr_init")]
    public static partial int InitAttributes(Span<byte> attributes);

    [LibraryImport(Name, EntryPoint = "posix_spawnattr_setflags")]
    public static partial int SetFlags(Span<byte> attributes, short flags);

    [LibraryImport(Name, EntryPoint = "posix_spawnattr_setpgroup")]
    public static partial int SetGroup(Span<byte> attributes, int group);

    [LibraryImport(Name, EntryPoint = "posix_spawnattr_setsigdefault")]
    public static partial int SetDefaultSignals(Span<byte> attributes, ReadOnlySpan<byte> signals);

    [LibraryImport(Name, EntryPoint = "posix_spawnattr_destroy")]
    public static partial int DestroyAttributes(Span<byte> attributes);

    [LibraryImport(Name, EntryPoint = "posix_spawn_file_actions_init")]
    public static partial int InitActions(Span<byte> actions);

    [LibraryImport(Name, EntryPoint = "posix_spawn_file_actions_adddup2")]
    public static partial int AddDuplicate(Span<byte> actions, int from, int to);

    [LibraryImport(Name, EntryPoint = "posix_spawn_file_actions_destroy")]
    public static partial int DestroyActions(Span<byte> actions);

    [LibraryImport(Name, EntryPoint = "waitpid", SetLastError = true)]
    public static partial int Wait(int process, out int status, int options);

    [LibraryImport(Name, EntryPoint = "kill")]
    public static partial int Kill(int process, int signal);

    [LibraryImport(Name, EntryPoint = "signal")]
    public static partial nint SetHandler(int signal, nint handler);

    [LibraryImport(Name, EntryPoint = "pthread_sigmask")]
    public static partial int ChangeThreadMask(int how, ReadOnlySpan<byte> signals, nint previous);

    /// <summary>Gets the process group of a process. The process 0 is the caller.</summary>
    [LibraryImport(Name, EntryPoint = "getpgid")]
    public static partial int GetGroup(int process);

    [LibraryImport(Name, EntryPoint = "tcgetpgrp")]
    public static partial int GetForeground(int terminal);

    [LibraryImport(Name, EntryPoint = "tcsetpgrp")]
    public static partial int SetForeground(int terminal, int group);

    [LibraryImport(Name, EntryPoint = "tcgetattr")]
    public static partial int GetMode(int terminal, Span<byte> mode);

    [LibraryImport(Name, EntryPoint = "tcsetattr")]
    public static partial int SetMode(int terminal, int when, ReadOnlySpan<byte> mode);

    [LibraryImport(Name, EntryPoint = "open", StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Open(string path, int flags);

    [LibraryImport(Name, EntryPoint = "close")]
    public static partial int Close(int file);

    [LibraryImport(Name, EntryPoint = "write", SetLastError = true)]
    public static partial nint Write(int file, ReadOnlySpan<byte> bytes, nint count);

    [LibraryImport(Name, EntryPoint = "poll")]
    public static partial int Poll(ref PollRequest request, nuint count, int milliseconds);

    /// <summary>Only on macOS.</summary>
    [LibraryImport("libproc", EntryPoint = "proc_listchildpids")]
    public static partial int ListChildren(int process, Span<int> children, int bytes);

    /// <summary>Only on macOS.</summary>
    [LibraryImport("libproc", EntryPoint = "proc_listpgrppids")]
    public static partial int ListGroup(int group, Span<int> members, int bytes);

    [LibraryImport(Name, EntryPoint = "sigaddset")]
    private static partial int AddSignal(Span<byte> set, int signal);

    [StructLayout(LayoutKind.Sequential)]
    public record struct PollRequest(int File, short Wanted, short Found);
}
