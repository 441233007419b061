namespace Gossip.SiloProgram.Streams;

/// <summary>A silo that consumes streams, or a client that publishes numbers to them. Each prints a line for an event, with its stream and number.</summary>
internal static class StreamProtocol
{
    public const string Application = "streams";
    public const string Silo = "silo";
    public const string Publisher = "publisher";
    public const string Started = "@started";
    public const string Acknowledged = "@acknowledged";
    public const string Handled = "@handled";
    public const int StreamCount = 12;
}
