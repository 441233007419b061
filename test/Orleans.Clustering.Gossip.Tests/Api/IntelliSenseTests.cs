using Gossip;
using Gossip.Tests;
using Gossip.Tests.Wire;
using Microsoft.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests.Api;

[Slow]
public sealed class IntelliSenseTests
{
    private static readonly Type[] Listed =
    [
        typeof(ISiloBuilder), typeof(IClientBuilder), typeof(IServiceCollection), typeof(IGossipMessaging), typeof(IGossipTopics), typeof(Target),
    ];

    [Fact]
    public void User_of_silos_sees_the_listed_members()
    {
        var expected = RepositoryFile.Read("test", "Orleans.Clustering.Gossip.Tests", "Api", "Shown.txt").ReplaceLineEndings("\n").TrimEnd();

        var shown = string.Join('\n', Listed.SelectMany(Lines));

        Assert.True(shown == expected, $"IntelliSense differs from Shown.txt. Hide a superseded member, or list a new one. It shows:\n{shown}");

        static IEnumerable<string> Lines(Type type) =>
            IntelliSense.Shown(type).Select(member => $"{type.Name}.{IntelliSense.Signature(member)}").Order(StringComparer.Ordinal);
    }

    [Theory]
    [InlineData(typeof(GossipMessaging), "Authorize", "HandleRequestInline", "RequireSenderTag")]
    [InlineData(typeof(GossipTopics))]
    public void Node_shows_type_numbers_only_where_no_typed_call_exists(Type type, params string[] expected)
    {
        var numbered = IntelliSense.Shown(type)
            .OfType<IMethodSymbol>()
            .Where(static method => method.Parameters.Any(static parameter => parameter.Name == "type"));

        Assert.Equal(expected, numbered.Select(static method => method.Name).Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData(typeof(IGossipMessaging))]
    [InlineData(typeof(IGossipTopics))]
    public void Hidden_calls_name_a_shown_successor_and_cause_no_warning(Type type)
    {
        Assert.NotEmpty(IntelliSense.Hidden(type));
        Assert.All(IntelliSense.Hidden(type), member => CheckSuperseded(type, member));
        Assert.All(IntelliSense.Shown(type), static member => Assert.DoesNotContain("Prefer", IntelliSense.Summary(member).Value, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(nameof(Target.All), "M:Gossip.Target.Silos")]
    [InlineData(nameof(Target.Tag), "M:Gossip.Target.Silos(System.String)")]
    public void Target_without_the_sender_says_so_first_and_names_Silos(string name, string silos)
    {
        var target = Assert.Single(IntelliSense.Shown(typeof(Target)), member => member.Name == name);

        Assert.StartsWith("Leaves out the sender", IntelliSense.Summary(target).Value.Trim(), StringComparison.Ordinal);
        Assert.Contains(silos, IntelliSense.Links(target));
    }

    private static void CheckSuperseded(Type type, ISymbol member)
    {
        Assert.Contains("Prefer", IntelliSense.Summary(member).Value, StringComparison.Ordinal);
        Assert.NotEmpty(IntelliSense.Links(member).Intersect(IntelliSense.Shown(type).Select(IntelliSense.Id)));
        Assert.DoesNotContain(member.GetAttributes(), static attribute => attribute.AttributeClass?.Name == nameof(ObsoleteAttribute));
    }
}
