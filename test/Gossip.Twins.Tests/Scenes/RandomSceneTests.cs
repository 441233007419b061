using Gossip.Tests;
using Xunit;

namespace Gossip.Twins.Tests;

[Slow]
public sealed class RandomSceneTests
{
    private static readonly TwinScene[] Scenes = [.. Enumerable.Range(1, 500).Select(RandomScene.Draw)];

    [Fact]
    public void Seeds_draw_each_fault_size_network_and_way_in()
    {
        var kinds = Scenes.SelectMany(static scene => scene.Faults).Select(static fault => fault.Kind);
        Assert.Equal([FaultKind.Start], Enum.GetValues<FaultKind>().Except(kinds));
        Assert.Equal([2, 3, 4, 5], Scenes.Select(static scene => scene.Silos).Distinct().Order());
        Assert.Equal(Enum.GetValues<NetworkKind>(), Scenes.Select(static scene => scene.Network).Distinct().Order());
        Assert.Equal([Way.Beside, Way.Alone], Scenes.Select(static scene => scene.Way).Distinct().Order());
    }

    [Fact]
    public void Same_seed_draws_the_same_scene() => Assert.Equivalent(Scenes[0], RandomScene.Draw(1), strict: true);

    [Fact]
    public void Text_of_a_scene_repeats_the_scene() => Assert.All(Scenes, static scene =>
    {
        var parsed = TwinScene.Parse(scene.ToString());
        Assert.Equal(scene.Faults, parsed.Faults);
        Assert.Equal(scene, parsed with { Faults = scene.Faults });
    });
}
