namespace Gossip.Messaging;

/// <summary>Flow control: limits the number of sent messages that are unfinished at the other node. Requests do not count.</summary>
internal sealed class SendWindow
{
    /// <summary>The smallest window. It applies until the other node announces a larger one.</summary>
    public const int MinSize = 1024;

    private ulong _sent;
    private ulong _finished;
    private int _size = MinSize;

    public bool HasSpace => _sent - _finished < (ulong)_size;

    /// <summary>Whether both nodes let messages wait. The window then limits only posted messages, which report no refusal.</summary>
    public bool IsLifted { get; set; }

    public bool LetsMessagePass => IsLifted || HasSpace;

    public void OnSent() => _sent++;

    public void OnAcknowledged(in LaneHeader header) => (_finished, _size) = (Math.Clamp(header.Finished, _finished, _sent), Math.Max(header.Window, MinSize));

    /// <summary>Starts counting for a new lane, which takes over some messages from the previous lane.</summary>
    public void Restart(int messages) => (_sent, _finished) = ((ulong)messages, 0);
}
