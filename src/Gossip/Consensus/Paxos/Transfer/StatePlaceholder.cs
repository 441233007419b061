namespace Gossip.Paxos;

/// <summary>
/// Stands for a large state in a message. The receiver replaces it before it handles the message.
/// </summary>
internal sealed class StatePlaceholder : IRegisterState
{
    private static readonly byte[] Marker = [.. "\u0007pieces"u8];

    public static StatePlaceholder Instance { get; } = new();

    public long Height => 0;

    /// <summary>Extends a format, so that it reads the placeholder too. A disk never holds one.</summary>
    public static IRegisterFormat AddTo(IRegisterFormat states) => new Format(states);

    public ReadOnlyMemory<byte> Save() => Marker;

    public IRegisterState Apply(ReadOnlySpan<byte> change, out ReadOnlyMemory<byte> result) => throw new NotSupportedException();

    public ReadOnlyMemory<byte> CreateSuccessorChange(long above) => throw new NotSupportedException();

    private sealed class Format(IRegisterFormat states) : IRegisterFormat
    {
        public IRegisterState Empty => states.Empty;

        public bool TryRead(ReadOnlySpan<byte> bytes, out IRegisterState state)
        {
            state = Instance;
            return bytes.SequenceEqual(Marker) || states.TryRead(bytes, out state);
        }
    }
}
