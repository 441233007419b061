namespace Gossip.Twins.Tests.Procedures;

/// <summary>Names a numbered procedure in docs/orleans that a test follows, and the number of its steps. Each procedure is named once.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
internal sealed class FollowsAttribute(string page, string heading, int steps) : Attribute
{
    public string Page => page;

    public string Heading => heading;

    public int Steps => steps;
}
