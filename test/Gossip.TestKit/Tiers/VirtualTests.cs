using Xunit;
using Xunit.v3;

namespace Gossip.Tests;

/// <summary>The collection of all classes with <see cref="VirtualAttribute"/>.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class VirtualTests : ICollectionFixture<VirtualTests.Pool>
{
    internal const string Name = "virtual time";

    /// <summary>Gives each test the pool's only thread, and a new <see cref="VirtualRun"/>.</summary>
    public sealed class Pool : INotifyTestLifecycleAsync, IDisposable
    {
        private readonly int _maxThreads;
        private readonly int _maxPorts;

        /// <summary>Notes the usual limits.</summary>
        public Pool() => ThreadPool.GetMaxThreads(out _maxThreads, out _maxPorts);

        /// <inheritdoc/>
        public async ValueTask OnTestStartingAsync(IXunitTest test)
        {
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

        /// <inheritdoc/>
        public ValueTask OnTestFinishedAsync(IXunitTest test)
        {
            VirtualRun.Current?.Dispose();
            return default;
        }

        /// <inheritdoc/>
        public void Dispose() => RestoreThreads();

        private void RestoreThreads()
        {
            ThreadPool.SetMaxThreads(_maxThreads, _maxPorts);
            SpareThreads.Reserve();
        }
    }
}
