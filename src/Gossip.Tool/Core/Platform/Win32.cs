using System.Runtime.InteropServices;

[assembly: DefaultDllImportSearchPaths(DllImportSearchPath.System32)]

namespace Gossip.Tool;

/// <summary>The Windows functions that .NET does not offer. Structures are passed as arrays of 32-bit fields.</summary>
internal static partial class Win32
{
    public const int StandardOutputHandle = -11;

    private const string Kernel = "kernel32.dll";

    [LibraryImport(Kernel, SetLastError = true)]
    public static partial nint CreateJobObjectW(nint security, nint name);

    [LibraryImport(Kernel, SetLastError = true)]
    public static partial int SetInformationJobObject(nint job, int kind, ReadOnlySpan<int> information, int bytes);

    [LibraryImport(Kernel)]
    public static partial int QueryInformationJobObject(nint job, int kind, Span<int> information, int bytes, nint returnedBytes);

    [LibraryImport(Kernel, SetLastError = true)]
    public static partial int AssignProcessToJobObject(nint job, nint process);

    [LibraryImport(Kernel)]
    public static partial int TerminateJobObject(nint job, int exitCode);

    [LibraryImport(Kernel)]
    public static partial int CloseHandle(nint handle);

    [LibraryImport(Kernel)]
    public static partial nint GetStdHandle(int which);

    [LibraryImport(Kernel)]
    public static partial int GetConsoleMode(nint console, out int mode);

    [LibraryImport(Kernel)]
    public static partial int SetConsoleMode(nint console, int mode);

    [LibraryImport(Kernel, SetLastError = true)]
    public static partial int WriteFile(nint file, ReadOnlySpan<byte> bytes, int count, out int written, nint overlapped);

    [LibraryImport("ntdll.dll")]
    public static partial int NtQueryInformationFile(nint file, Span<nint> status, Span<int> information, int bytes, int kind);
}
