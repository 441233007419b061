namespace Samples;

/// <summary>A part of a sample, which can run alone.</summary>
internal sealed record Part(string Name, Func<Task> RunAsync);

/// <summary>The command line of a sample with several parts.</summary>
internal static class Parts
{
    private const int UsageError = 2;

    /// <summary>Runs the part that the argument names, or all parts if there is no argument.</summary>
    /// <returns>The exit code.</returns>
    public static async Task<int> RunAsync(string[] arguments, params Part[] parts)
    {
        var chosen = arguments switch
        {
            [] => parts,
            [var name] => Array.FindAll(parts, part => part.Name.Equals(name, StringComparison.OrdinalIgnoreCase)),
            _ => [],
        };
        if (chosen.Length == 0)
        {
            var names = string.Join(", ", parts.Select(part => part.Name));
            await Console.Error.WriteLineAsync($"There is no part '{string.Join(' ', arguments)}'. Name one of these, or none to run all: {names}");
            return UsageError;
        }

        foreach (var part in chosen)
        {
            Console.WriteLine($"== {part.Name}");
            await part.RunAsync();
            Console.WriteLine();
        }

        return 0;
    }
}
