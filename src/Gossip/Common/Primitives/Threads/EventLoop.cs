using System.Net.Sockets;

namespace Gossip.Primitives;

/// <summary>
/// The one thread of the process that waits for the library's timers and sockets. The timers and sockets of .NET cannot do that, because they report through
/// the thread pool. The thread runs nothing but short callbacks, which pass their work on to the <see cref="DedicatedThreadPool"/>.
/// </summary>
internal static class EventLoop
{
    /// <summary>
    /// How long guarded sockets are left alone after one was readable. Under load, the thread then wakes at most 100 times a second, whatever the traffic.
    /// </summary>
    private static readonly TimeSpan GuardPause = TimeSpan.FromMilliseconds(20);

    /// <summary>The longest wait. Select takes no more than 35 minutes.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(30);

    private static readonly object Gate = new(); // an object, because Close waits on it
    private static readonly Dictionary<IThreadPoolWorkItem, Instant> Alarms = [];
    private static readonly Dictionary<Socket, Action> Guards = [];
    private static readonly Dictionary<Socket, Action> Reads = [];
    private static readonly Dictionary<Socket, Action> Writes = [];
    private static readonly HashSet<Socket> Closing = [];
    private static WakeupPipe? _wakeup;

    /// <summary>When the current wait ends by itself. Zero while the thread is about to look at all its lists again.</summary>
    private static Instant _wakeAt;
    private static Instant _guardAt;

    /// <summary>Queues an item to the workers after a delay, which may be infinite. Replaces the item's earlier alarm.</summary>
    public static void SetAlarm(IThreadPoolWorkItem item, TimeSpan delay)
    {
        lock (Gate)
        {
            if (delay == Timeout.InfiniteTimeSpan)
            {
                Alarms.Remove(item);
            }
            else
            {
                WakeBy(Alarms[item] = TimeProvider.System.GetInstant() + delay);
            }
        }
    }

    /// <summary>Calls <paramref name="onReadable"/> from time to time while a socket has unread bytes, until <see cref="Close"/>.</summary>
    public static void Guard(Socket socket, Action onReadable) => Add(Guards, socket, onReadable);

    /// <summary>Calls <paramref name="onReady"/> once a socket is ready, has failed, or is closed. Replaces an earlier such request.</summary>
    public static void Notify(Socket socket, SelectMode mode, Action onReady) => Add(mode == SelectMode.SelectRead ? Reads : Writes, socket, onReady);

    /// <summary>Disposes a socket that may be watched. Disposing it directly during the thread's wait would reset the connection.</summary>
    public static void Close(Socket socket)
    {
        lock (Gate)
        {
            Closing.Add(socket);
            while (Closing.Contains(socket))
            {
                WakeBy(Instant.Zero);
                Monitor.Wait(Gate, GuardPause);
            }
        }
    }

    private static void Add(Dictionary<Socket, Action> list, Socket socket, Action callback)
    {
        lock (Gate)
        {
            if (socket.SafeHandle.IsClosed)
            {
                callback();
                return;
            }

            WakeBy(Instant.Zero);
            list[socket] = callback;
        }
    }

    private static void WakeBy(Instant time)
    {
        if (_wakeup is null)
        {
            var wakeup = new WakeupPipe(isSocket: OperatingSystem.IsWindows());
            new Thread(() => Run(wakeup)) { IsBackground = true, Name = "gossip watcher" }.UnsafeStart();
            _wakeup = wakeup;
        }
        else if (time < _wakeAt && _wakeup.TryRing())
        {
            _wakeAt = Instant.Zero; // after a failure, the next call rings again
        }
    }

    private static void Run(WakeupPipe wakeup)
    {
        while (true)
        {
            try
            {
                Watch(wakeup);
            }
            catch (Exception e)
            {
                // The nodes stop, and need this thread to close their sockets. The pause keeps an error that repeats from using a whole processor.
                DedicatedThreadPool.OnFailed(e);
                lock (Gate)
                {
                    Monitor.Wait(Gate, GuardPause);
                }
            }
        }
    }

    private static void Watch(WakeupPipe wakeup)
    {
        List<Socket> readable = [], writable = [], failed = [];
        while (true)
        {
            TimeSpan wait;
            lock (Gate)
            {
                _wakeAt = Instant.Zero;
                var now = TimeProvider.System.GetInstant();
                Report(wakeup, readable, writable, failed, now);
                CloseSockets();
                _wakeAt = Instant.Min(FireAlarms(now), now < _guardAt ? _guardAt : Instant.Never);
                wait = _wakeAt - now + TimeSpan.FromMilliseconds(1) - TimeSpan.FromTicks(1); // waits are truncated to milliseconds
                readable.Add(wakeup.Socket);
                readable.AddRange(Reads.Keys);
                writable.AddRange(Writes.Keys);
                if (now >= _guardAt)
                {
                    readable.AddRange(Guards.Keys);
                }

                if (OperatingSystem.IsWindows())
                {
                    failed.AddRange(Writes.Keys); // on Windows, a failed connect does not make its socket writable
                }
            }

            try
            {
                Socket.Select(readable, writable, failed, wait);
            }
            catch (SocketException)
            {
                // The system lacks memory. Reporting all sockets as ready is harmless, and keeps them working.
                readable.Remove(wakeup.Socket);
                lock (Gate)
                {
                    Monitor.Wait(Gate, GuardPause);
                }
            }
        }
    }

    private static void Report(WakeupPipe wakeup, List<Socket> readable, List<Socket> writable, List<Socket> failed, Instant now)
    {
        var wasGuarding = now >= _guardAt;
        foreach (var socket in readable)
        {
            if (socket == wakeup.Socket)
            {
                wakeup.Answer();
            }
            else if (!TryNotify(Reads, socket) && wasGuarding && Guards.TryGetValue(socket, out var onReadable))
            {
                _guardAt = now + GuardPause;
                onReadable();
            }
        }

        writable.AddRange(failed);
        foreach (var socket in writable)
        {
            TryNotify(Writes, socket);
        }

        readable.Clear();
        writable.Clear();
        failed.Clear();
    }

    private static bool TryNotify(Dictionary<Socket, Action> list, Socket socket)
    {
        list.Remove(socket, out var onReady);
        onReady?.Invoke();
        return onReady is not null;
    }

    private static void CloseSockets()
    {
        foreach (var socket in Closing)
        {
            socket.Dispose();
            Guards.Remove(socket);
            TryNotify(Reads, socket);
            TryNotify(Writes, socket);
        }

        Closing.Clear();
        Monitor.PulseAll(Gate);
    }

    /// <summary>Queues the items that are due, and returns the time of the next alarm.</summary>
    private static Instant FireAlarms(Instant now)
    {
        var next = now + MaxWait;
        foreach (var (item, due) in Alarms)
        {
            if (due <= now)
            {
                Alarms.Remove(item);
                DedicatedThreadPool.Queue(item);
            }
            else
            {
                next = Instant.Min(next, due);
            }
        }

        return next;
    }
}
