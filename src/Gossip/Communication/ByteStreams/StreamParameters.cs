using System.IO.Pipelines;

namespace Gossip.ByteStreams;

/// <summary>The parameters that a stream was opened with, and the options of its pipes.</summary>
internal sealed record StreamParameters(
    int Type, IReadOnlyDictionary<string, string> Headers, StreamCompression Compression, PipeOptions InputPipe, PipeOptions OutputPipe);
