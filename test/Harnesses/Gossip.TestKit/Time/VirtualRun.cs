using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Gossip.Node;
using Gossip.Testing;

namespace Gossip.Tests;

/// <summary>The clock and the network of the one test that runs in virtual time.</summary>
internal sealed class VirtualRun : IDisposable
{
    private readonly HangAlarm _alarm;
    private readonly string _testHash;
    private ulong _lastSeed;
    private int _lastNumber;

    private VirtualRun(string test)
    {
        _alarm = new HangAlarm(test, Clock);
        _testHash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(test)))[..8];
    }

    /// <summary>Null while tests run in real time.</summary>
    public static VirtualRun? Current { get; private set; }

    /// <summary>The clock for the waits of a test, be it virtual or real.</summary>
    public static TimeProvider TimeOfTest => Current?.Clock ?? TimeProvider.System;

    public LoneClock Clock { get; } = new();

    public InMemoryNetwork Network { get; } = new();

    public static void Begin(string test) => Current = new VirtualRun(test);

    /// <summary>Stops the clock, so that nodes which the test has left behind do no more work.</summary>
    public void Dispose()
    {
        Current = null;
        Clock.Stop();
        _alarm.Dispose();
    }

    /// <summary>Gets a number for a port, which is the same in each run of the test.</summary>
    public int NextNumber() => ++_lastNumber;

    /// <summary>Gets a name for a cluster, which is the same in each run of the test. Other tests get other names, and so other node ids.</summary>
    public string NewName() => string.Create(CultureInfo.InvariantCulture, $"test-{_testHash}-{NextNumber()}");

    /// <summary>Creates the machine of a node, with the virtual clock, a fixed seed and a disk that takes no time.</summary>
    public SimulatedMachine NewMachine()
    {
        Clock.NudgeDate();
        return new(Clock, ++_lastSeed, static (_, _) => Task.CompletedTask);
    }
}
