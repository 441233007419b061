using System.Collections.Immutable;
using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>
/// The files that come before the current log in a directory of version 2. The file <c>checkpoint</c> holds this list in place of a record, and the field
/// numbers tell the two apart. A file is listed only after its bytes and its name were flushed, so a start need not write it again.
/// </summary>
/// <param name="Checkpoint">The checkpoint, which is one <see cref="LargeRecord"/>.</param>
/// <param name="Logs">The logs that follow it, in order. They get no more frames.</param>
[WireMessage(RefusesUnknown = true)]
internal sealed partial record FileList([Field(16)] StoredFile Checkpoint, [Field(17)] ImmutableArray<StoredFile> Logs)
{
    public long LogBytes => Logs.Sum(static log => log.Bytes);

    public byte[] Encode() => WireEncoding.Encode(this, Write);

    public FileList With(StoredFile log) => this with { Logs = Logs.Add(log) };
}

/// <summary>The part of a file that counts.</summary>
/// <param name="Number">The number in its name.</param>
/// <param name="Sequence">The sequence number of its first frame.</param>
/// <param name="Bytes">The length of its frames. Any bytes after them are ignored.</param>
[WireMessage]
internal sealed partial record StoredFile([Field(1)] long Number, [Field(2)] long Sequence, [Field(3)] long Bytes);
