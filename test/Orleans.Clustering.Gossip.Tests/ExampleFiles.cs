using System.Text.RegularExpressions;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>The examples of a page whose first line names their file, as in <c>// Program.cs</c>.</summary>
internal static partial class ExampleFiles
{
    /// <summary>Gets the code of each file by its name. A later example replaces an earlier one of the same name.</summary>
    public static Dictionary<string, string> Read(string text)
    {
        var files = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (Match example in Example().Matches(text))
        {
            files[example.Groups["name"].Value] = example.Groups["code"].Value;
        }

        return files;
    }

    [GeneratedRegex(
        @"^```csharp\r?\n// (?<name>\w+\.cs)\r?\n(?<code>.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex Example();
}
