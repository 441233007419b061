namespace Orleans.Bench.Calls;

/// <summary>A grain that returns its argument.</summary>
public interface IEchoGrain : IGrainWithIntegerKey
{
    /// <summary>Returns the bytes.</summary>
    /// <param name="content">The bytes.</param>
    /// <returns>The same bytes.</returns>
    ValueTask<byte[]> EchoAsync(byte[] content);

    /// <summary>Takes the bytes, and returns nothing.</summary>
    /// <param name="content">The bytes.</param>
    Task TakeAsync(byte[] content);
}

/// <inheritdoc cref="IEchoGrain"/>
public sealed class EchoGrain : Grain, IEchoGrain
{
    /// <inheritdoc/>
    public ValueTask<byte[]> EchoAsync(byte[] content) => new(content);

    /// <inheritdoc/>
    public Task TakeAsync(byte[] content) => Task.CompletedTask;
}
