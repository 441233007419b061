using System.Collections.Immutable;

namespace Gossip.Simulation.Registers;

/// <summary>Searches the decision to create a register, breadth first: in each state that three nodes reach, each fault strikes each node.</summary>
/// <remarks>States with the same decisions and votes count as one, whatever their timers say. Each path has one order of messages.</remarks>
internal sealed record CreationExploration(int States, int Runs, string? Violation)
{
    public static CreationExploration Run(CreationScene scene, int faults)
    {
        var (seen, runs) = (new HashSet<string>(StringComparer.Ordinal), 0);
        var paths = new Queue<ImmutableList<TimedMishap>>([[]]);
        while (paths.TryDequeue(out var path))
        {
            var run = new CreationRun(scene);
            try
            {
                runs++;
                run.Play(path);
            }
            catch (ViolationException e)
            {
                return new(seen.Count, runs, $"{e.Message} After: {string.Join(", ", path)}");
            }

            foreach (var next in from state in run.States
                                 where seen.Add(state.State) && path.Count < faults
                                 from fault in scene.Faults
                                 from place in Enumerable.Range(0, CreationRun.Places)
                                 select new TimedMishap(state.At, fault, place))
            {
                paths.Enqueue(path.Add(next));
            }
        }

        return new(seen.Count, runs, null);
    }

    /// <summary>Explores the scenes whose names begin with a text, and returns the exit code.</summary>
    public static int Print(int faults, string prefix)
    {
        var code = 2;
        foreach (var (name, scene) in CreationScene.All.Where(scene => scene.Key.StartsWith(prefix, StringComparison.Ordinal)))
        {
            var result = Run(scene, faults);
            Console.WriteLine($"{name}: {result.States} states, {result.Runs} runs{(result.Violation is { } violation ? $". VIOLATION {violation}" : "")}");
            code = result.Violation is null && code != 1 ? 0 : 1;
        }

        return code;
    }
}
