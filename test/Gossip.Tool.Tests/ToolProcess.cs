using System.Diagnostics;
using Gossip.Tests.Transport;

namespace Gossip.Tool.Tests;

/// <summary>The tool as a process, for tests that pass bytes or close a pipe. Disposal ends it.</summary>
internal sealed class ToolProcess(Process process) : IDisposable
{
    public Stream Input => process.StandardInput.BaseStream;

    public StreamReader Output => process.StandardOutput;

    public StreamReader Error => process.StandardError;

    public async Task<int> EndAsync()
    {
        await process.WaitForExitAsync().InTime();
        return process.ExitCode;
    }

    public void Dispose()
    {
        process.Kill();
        process.Dispose();
    }
}
