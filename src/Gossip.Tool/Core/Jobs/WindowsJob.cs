using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Gossip.Tool;

/// <summary>A job object. Windows kills its processes when the tool's handle closes.</summary>
[SupportedOSPlatform("windows")]
internal sealed class WindowsJob : Job
{
    // JOBOBJECT_EXTENDED_LIMIT_INFORMATION
    private const int Limits = 9, LimitBytes64 = 144, LimitBytes32 = 112, LimitFlagsField = 4, KillOnClose = 0x2000, AllowBreakaway = 0x800;

    // JOBOBJECT_BASIC_ACCOUNTING_INFORMATION
    private const int Accounting = 1, AccountingFields = 12, ActiveProcessesField = 10;

    private readonly nint _job = Win32.CreateJobObjectW(security: 0, name: 0);
    private readonly Process _process;

    public WindowsJob(ProcessStartInfo start, IReadOnlyDictionary<string, string> variables)
    {
        foreach (var (name, value) in variables)
        {
            start.Environment[name] = value;
        }

        start.StartSuspended = true; // otherwise it could start a child before the job has it
        try
        {
            _process = SetLimits(KillOnClose | AllowBreakaway) ? Process.Start(start)! : throw new Win32Exception();
            if (Win32.AssignProcessToJobObject(_job, _process.Handle) == 0)
            {
                var error = new Win32Exception();
                _process.Kill();
                throw error;
            }

            _process.SafeHandle.Resume();
        }
        catch (Win32Exception)
        {
            _ = Win32.CloseHandle(_job);
            throw;
        }

        Input = start.RedirectStandardInput ? _process.StandardInput.BaseStream : null;
        Output = start.RedirectStandardOutput ? _process.StandardOutput.BaseStream : null;
        Exit = WaitAsync();
    }

    public override Task<int> Exit { get; }

    public override bool IsRunning
    {
        get
        {
            Span<int> counts = stackalloc int[AccountingFields];
            return Win32.QueryInformationJobObject(_job, Accounting, counts, AccountingFields * sizeof(int), 0) != 0 && counts[ActiveProcessesField] > 0;
        }
    }

    public override void Signal(PosixSignal signal)
    {
        // The console itself sends Ctrl+C and Ctrl+Break to all its processes, and Windows has no other signals.
    }

    public override void Kill() => _ = Win32.TerminateJobObject(_job, SignalExitBase + Libc.SigKill);

    public override void Dispose()
    {
        SetLimits(AllowBreakaway);
        _ = Win32.CloseHandle(_job);
        base.Dispose();
        _process.Dispose();
    }

    private async Task<int> WaitAsync()
    {
        await _process.WaitForExitAsync(CancellationToken.None);
        return _process.ExitCode;
    }

    private bool SetLimits(int flags)
    {
        var limits = new int[(Environment.Is64BitProcess ? LimitBytes64 : LimitBytes32) / sizeof(int)];
        limits[LimitFlagsField] = flags;
        return Win32.SetInformationJobObject(_job, Limits, limits, limits.Length * sizeof(int)) != 0;
    }
}
