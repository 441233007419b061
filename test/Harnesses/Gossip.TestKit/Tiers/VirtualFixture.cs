using Xunit;
using Xunit.v3;

namespace Gossip.Tests;

/// <summary>Gives each test of a class with <see cref="VirtualAttribute"/> the pool's only thread, and a new <see cref="VirtualRun"/>.</summary>
public sealed class VirtualFixture : INotifyTestLifecycleAsync, IDisposable
{
    private readonly int _maxThreads;
    private readonly int _maxPorts;

    public VirtualFixture() => ThreadPool.GetMaxThreads(out _maxThreads, out _maxPorts);

    public async ValueTask OnTestStartingAsync(IXunitTest test)
    {
        Assert.True(test.TestCase.TestCollection.DisableParallelization, "Other tests would get the virtual clock, and lose their threads.");
        if (test.TestMethod.Method.IsDefined(typeof(RealAttribute), inherit: false))
        {
            RestoreThreads();
            return;
        }

        LonePool.Demand();
        await Task.Yield(); // the runner may have had a thread of its own so far
        await LonePool.WhenQuiet();
        VirtualRun.Begin(test.TestDisplayName);
    }

    public ValueTask OnTestFinishedAsync(IXunitTest test)
    {
        VirtualRun.Current?.Dispose();
        return default;
    }

    public void Dispose() => RestoreThreads();

    private void RestoreThreads()
    {
        ThreadPool.SetMaxThreads(_maxThreads, _maxPorts);
        SpareThreads.Reserve();
    }
}
