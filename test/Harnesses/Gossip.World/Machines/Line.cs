using Gossip.Primitives;
using Gossip.Transport;

namespace Gossip.World;

/// <summary>A connection between two processes.</summary>
internal sealed class Line
{
    private readonly Wire _there;
    private readonly Wire _back;

    public Line(NodeNetwork network, ProcessTransport dialler, ProcessTransport dialled, bool isMarked)
    {
        (_there, _back) = (new Wire(network, dialler.Machine, dialled.Machine), new Wire(network, dialled.Machine, dialler.Machine));
        var isProxied = network.Proxied.Overlaps([dialler.Machine, dialled.Machine]);
        var changesPort = isProxied && !network.ProxiesKeepPorts;
        var isOfLinux = !network.Windows.Overlaps([dialler.Machine, dialled.Machine]);
        Near = new LineEnd(dialler, dialled.LocalEndpoint, _back, _there) { LocalPort = dialler.LocalEndpoint.Port + (changesPort ? 1 : 0) };
        Far = new LineEnd(dialled, dialler.LocalEndpoint, _there, _back) { IsMarked = isMarked && isOfLinux && !isProxied };
    }

    /// <summary>The end of the process that dialled.</summary>
    public LineEnd Near { get; }

    /// <summary>The end of the other process.</summary>
    public LineEnd Far { get; }

    public bool IsOver => Near.IsClosed && Far.IsClosed;

    /// <summary>Whether bytes wait behind a cut, or for TCP's next retransmission.</summary>
    public bool IsStuck => _there.IsStuck || _back.IsStuck;

    public void Break()
    {
        _there.Break();
        _back.Break();
    }

    /// <summary>Closes both directions in an orderly way, as the end of a proxy does.</summary>
    public void End()
    {
        _there.End();
        _back.End();
    }

    public void Forget()
    {
        _there.Forget();
        _back.Forget();
    }

    public void Release()
    {
        _there.Release();
        _back.Release();
    }
}

/// <summary>The socket of one process on a <see cref="Line"/>.</summary>
internal sealed class LineEnd(ProcessTransport owner, NodeEndpoint remote, Wire input, Wire output) : IByteLink
{
    public ProcessTransport Owner => owner;

    public NodeEndpoint RemoteEndpoint => remote;

    public int LocalPort { get; init; }

    public bool IsMarked { get; init; }

    public bool IsClosed { get; private set; }

    public async ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        try
        {
            return await input.ReadAsync(buffer, cancellationToken);
        }
        finally
        {
            await owner.Time.Running;
        }
    }

    public ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken) => output.WriteAsync(bytes, cancellationToken);

    public ValueTask CompleteAsync(CancellationToken cancellationToken)
    {
        output.End();
        return default;
    }

    public void Dispose()
    {
        IsClosed = true;
        output.End();
        input.Abandon();
    }
}
