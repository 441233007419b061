namespace Gossip.Tests.Compatibility;

/// <summary>One build of a released commit, which the tests of a class share.</summary>
public sealed class ReleasedBuild : IDisposable
{
    private ReleasedSource? _source;

    /// <summary>Gets the path of the program. The first call builds it.</summary>
    public async Task<string> GetAssemblyAsync(string commit) => (_source ??= await ReleasedSource.BuildAsync(commit)).Assembly;

    public void Dispose() => _source?.Dispose();
}
