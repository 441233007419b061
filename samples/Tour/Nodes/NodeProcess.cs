using System.Text.Json;

namespace Tour.Nodes;

/// <summary>A node in its own process, and what it has reported.</summary>
internal sealed class NodeProcess(NodeSettings settings) : ChildProcess(settings.Name, JsonSerializer.Serialize(settings), Pace.Patience)
{
    private readonly Lock _gate = new();
    private readonly List<Report> _reports = [];
    private TaskCompletionSource _news = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _ended;

    /// <summary>Gets the earliest report of a type that meets a condition. Waits if there is none yet.</summary>
    /// <exception cref="ClaimException">No such report came in time, or the process has ended.</exception>
    public async Task<T> WhenAsync<T>(string what, Func<T, bool> condition, CancellationToken cancellationToken)
        where T : Report
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Pace.Patience);
        for (var next = 0; ;)
        {
            Task news;
            lock (_gate)
            {
                for (; next < _reports.Count; next++)
                {
                    if (_reports[next] is T report && condition(report))
                    {
                        return report;
                    }
                }

                ClaimException.Unless(!_ended, $"{Name} ended before it saw {what}");
                news = _news.Task;
            }

            try
            {
                await news.WaitAsync(limit.Token);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                throw new ClaimException($"{Name} did not see {what} within {Pace.Patience.TotalSeconds:0} s");
            }
        }
    }

    /// <summary>Gets all views that the node reported, the oldest first.</summary>
    public Snapshot[] Snapshots()
    {
        lock (_gate)
        {
            return [.. _reports.OfType<Snapshot>()];
        }
    }

    public Snapshot Latest() => Snapshots()[^1];

    /// <summary>Keeps a report, and wakes the callers that wait for one.</summary>
    protected override void OnReport(string? line)
    {
        lock (_gate)
        {
            if (line is null)
            {
                _ended = true;
            }
            else
            {
                _reports.Add(Line.Read<Report>(line));
            }

            _news.SetResult();
            _news = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }
}
