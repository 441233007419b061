using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Gossip.Primitives;

namespace Gossip.Transport;

/// <summary>
/// Opens an accepted connection once its user is known. Reading Linux' list of sockets takes milliseconds, so one thread of the process does that. It is
/// not of the thread pool, which the application may block.
/// </summary>
internal sealed class PeerUserVerifier(Socket socket, ILinkOpening opening, LocalUserFilter users, Scheduler scheduler) : ILinkOpening
{
    private static readonly Lazy<BlockingCollection<Action>> Waiting = new(StartThread);

    public async ValueTask<IByteLink> OpenAsync(CancellationToken cancellationToken)
    {
        try
        {
            await RequireAdmittedAsync(cancellationToken).ConfigureAwait(false);
        }
        catch
        {
            opening.Dispose();
            throw;
        }

        return await opening.OpenAsync(cancellationToken).ConfigureAwait(false);
    }

    public void Dispose() => opening.Dispose();

    private static BlockingCollection<Action> StartThread()
    {
        BlockingCollection<Action> checks = [];
        new Thread(Run) { IsBackground = true, Name = "Gossip user check" }.UnsafeStart();
        return checks;

        void Run()
        {
            foreach (var check in checks.GetConsumingEnumerable())
            {
                check();
            }
        }
    }

    private async Task RequireAdmittedAsync(CancellationToken cancellationToken)
    {
        var answer = new TaskCompletionSource<bool>();
        Waiting.Value.Add(() => Check(answer, cancellationToken), CancellationToken.None);
        await Strand.Current(scheduler).Resume(answer.Task, cancellationToken).ConfigureAwait(false);
        if (!await answer.Task.ConfigureAwait(false))
        {
            throw new IOException("The connection is not of this user or root.");
        }
    }

    private void Check(TaskCompletionSource<bool> answer, CancellationToken cancellationToken)
    {
        bool isAdmitted;
        try
        {
            isAdmitted = !cancellationToken.IsCancellationRequested
                && users.AdmitsConnection((IPEndPoint)socket.RemoteEndPoint!, (IPEndPoint?)socket.LocalEndPoint);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or IOException or UnauthorizedAccessException)
        {
            isAdmitted = false; // the connection has ended meanwhile
        }

        answer.SetResult(isAdmitted);
    }
}
