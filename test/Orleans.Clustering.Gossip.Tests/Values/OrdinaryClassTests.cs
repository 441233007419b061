using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>A refusal in <c>OnDeactivateAsync</c> loses a whole state, so the usual classes must pass. System.Text.Json shows what has returned.</summary>
public sealed class OrdinaryClassTests(StateStorage storage) : IClassFixture<StateStorage>
{
    private static readonly JsonSerializerOptions WithFields = new() { IncludeFields = true };

    public static TheoryData<string> Names => [.. OrdinaryClasses.All.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void Class_is_never_refused(string name)
    {
        var pass = typeof(OrdinaryClassTests).GetMethod(nameof(Pass), BindingFlags.Instance | BindingFlags.NonPublic)!;
        var value = OrdinaryClasses.All[name]();

        pass.MakeGenericMethod(value.GetType()).Invoke(this, BindingFlags.DoNotWrapExceptions, binder: null, [value], culture: null);
    }

    private void Pass<T>(T value)
    {
        var (worker, silo) = (ValueNode.Worker(), ValueNode.Silo());
        T[] copies = [storage.Pass(value), worker.Pass(value), silo.Pass(value), worker.Receive<T>(worker.Send(value))];

        var expected = JsonSerializer.SerializeToNode(value, WithFields);
        Assert.All(
            copies, copy => Assert.True(JsonNode.DeepEquals(expected, JsonSerializer.SerializeToNode(copy, WithFields)), JsonSerializer.Serialize(copy)));
    }
}
