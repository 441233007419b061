namespace Gossip.Messaging;

/// <summary>
/// All that must outlast the lanes of a forgotten client. If the client returns, its lane continues without a duplicate, and its late reply is not taken for
/// that of a new request.
/// </summary>
internal readonly record struct LaneSequenceNumbers(IncomingNumbers Incoming, ulong LastCall);

/// <summary>How far an <see cref="IncomingLane"/> has come.</summary>
internal readonly record struct IncomingNumbers(ulong Lane, ulong ReceivedUpTo, ulong Finished);
