using System.Globalization;
using System.IO.Pipes;
using System.Text;

namespace Gossip.Tool;

/// <summary>
/// Kills process groups and their descendants if the tool ends before it has disposed the watchdog. It is a shell that waits for the end of a pipe, which
/// the kernel closes however the tool ends. It has a process group of its own, so it survives a signal to the tool's group.
/// </summary>
/// <remarks>.NET's <c>KillOnParentExit</c> ends only the shell, and leaves the shell's children running.</remarks>
internal sealed class Watchdog : IDisposable
{
    /// <summary>
    /// Looks below every member of a group, because it may not have been told the program's id yet, and because an orphan is below no known process.
    /// Does not suspend the processes while it lists them: the kernel sends SIGHUP to a suspended group whose parent ends.
    /// </summary>
    private const string Script = """
        trap '' HUP INT QUIT TERM
        exec >/dev/null 2>&1
        tree() {
          echo "-$1 $1"
          for child in $(cat /proc/"$1"/task/*/children || pgrep -P "$1"); do tree "$child"; done
        }
        members() {
          if [ -e /proc/self/stat ]; then cat /proc/[0-9]*/stat | sed -n "s/ (.*) . [0-9]* $1 [^)]*\$//p"; else pgrep -g "$1"; fi
        }
        groups=
        while read -r line; do groups=$line; done
        kill -s KILL -- $(for group in $groups; do for process in $group $(members "$group"); do tree "$process"; done; done)
        """;

    private readonly AnonymousPipeServerStream _pipe = new(PipeDirection.Out);

    public Watchdog() => Id = UnixProcess.Start(["/bin/sh", "-c", Script.ReplaceLineEndings("\n"), "gossip-watchdog"], [], group: 0, _pipe, output: null);

    /// <summary>The id of the process and of its group. No other process can get it before disposal.</summary>
    public int Id { get; }

    /// <summary>Replaces the list of processes and groups.</summary>
    public void Guard(IEnumerable<int> groups)
    {
        try
        {
            _pipe.Write(Encoding.ASCII.GetBytes(string.Join(' ', groups.Select(static group => group.ToString(CultureInfo.InvariantCulture))) + "\n"));
        }
        catch (IOException)
        {
            // The watchdog was killed. The tool still ends the job itself.
        }
    }

    public void Dispose()
    {
        _ = Libc.Kill(Id, Libc.SigKill);
        UnixProcess.Wait(Id, static _ => { });
        _pipe.Dispose();
    }
}
