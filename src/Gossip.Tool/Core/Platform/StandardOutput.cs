using System.Runtime.InteropServices;

namespace Gossip.Tool;

/// <summary>
/// Standard output as bytes, without a buffer. The console's stream ignores a pipe whose reader has ended, so lost data would count as written. A
/// <see cref="FileStream"/> does not move the position in a file that the shell shares.
/// </summary>
internal sealed class StandardOutput : Stream
{
    private const int Descriptor = 1;
    private const int ErrorBrokenPipe = 109, ErrorNoData = 232, ErrorPipeNotConnected = 233;

    // FILE_PIPE_LOCAL_INFORMATION
    private const int PipeInformation = 24, PipeFields = 10, PipeStateField = 8, PipeClosing = 4;

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <summary>Whether the output is a pipe whose reader has ended. Writes nothing.</summary>
    public static bool IsReaderGone()
    {
        if (OperatingSystem.IsWindows())
        {
            Span<int> pipe = stackalloc int[PipeFields];
            var file = Win32.GetStdHandle(Win32.StandardOutputHandle);
            return Win32.NtQueryInformationFile(file, stackalloc nint[2], pipe, PipeFields * sizeof(int), PipeInformation) == 0
                && pipe[PipeStateField] == PipeClosing;
        }

        return (Poll(milliseconds: 0) & (Libc.PollError | Libc.PollHangup)) != 0;
    }

    /// <exception cref="ReaderGoneException">The reader of the pipe has ended.</exception>
    public override void Write(ReadOnlySpan<byte> buffer)
    {
        while (!buffer.IsEmpty)
        {
            buffer = buffer[(OperatingSystem.IsWindows() ? WriteOnWindows(buffer) : WriteOnUnix(buffer))..];
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    private static int WriteOnWindows(ReadOnlySpan<byte> bytes)
    {
        if (Win32.WriteFile(Win32.GetStdHandle(Win32.StandardOutputHandle), bytes, bytes.Length, out var written, overlapped: 0) != 0)
        {
            return written;
        }

        var error = Marshal.GetLastPInvokeError();
        if (error is ErrorBrokenPipe or ErrorNoData or ErrorPipeNotConnected)
        {
            throw new ReaderGoneException();
        }

        throw WriteError(error);
    }

    private static int WriteOnUnix(ReadOnlySpan<byte> bytes)
    {
        if (Libc.Write(Descriptor, bytes, bytes.Length) is >= 0 and var written)
        {
            return (int)written;
        }

        var error = Marshal.GetLastPInvokeError();
        if (error != Libc.Eintr && error != Libc.Eagain)
        {
            throw error == Libc.Epipe ? new ReaderGoneException() : WriteError(error);
        }

        Poll(Timeout.Infinite); // the pipe is full, and another program has made it non-blocking
        return 0;
    }

    private static short Poll(int milliseconds)
    {
        var request = new Libc.PollRequest(Descriptor, Libc.PollOut, 0);
        _ = Libc.Poll(ref request, 1, milliseconds);
        return request.Found;
    }

    private static IOException WriteError(int error) => new($"The output cannot be written: {Marshal.GetPInvokeErrorMessage(error)}.");
}

internal sealed class ReaderGoneException() : IOException("The output cannot be written: the program that read it has exited.");
