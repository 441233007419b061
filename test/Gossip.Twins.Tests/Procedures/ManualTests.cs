using System.Reflection;
using Gossip.Tests;
using Xunit;

namespace Gossip.Twins.Tests.Procedures;

[Slow]
public sealed class ManualTests
{
    /// <summary>The tests of the provider and of the packages follow this page.</summary>
    private const string Tutorial = "tutorial.md";

    [Fact]
    public void Each_numbered_procedure_has_a_test_with_its_steps()
    {
        var written = from file in Directory.GetFiles(Manual.Folder, "*.md", SearchOption.AllDirectories)
                      let page = Path.GetFileName(file)
                      where page != Tutorial
                      from procedure in Manual.FindProcedures(File.ReadAllText(file))
                      select (page, procedure.Heading, procedure.Steps);
        var tested = from type in typeof(ManualTests).Assembly.GetExportedTypes()
                     from method in type.GetMethods()
                     where method.IsDefined(typeof(FactAttribute))
                     from procedure in method.GetCustomAttributes<FollowsAttribute>()
                     select (procedure.Page, procedure.Heading, procedure.Steps);

        var untested = written.ToList();
        var outdated = tested.Where(procedure => !untested.Remove(procedure)).ToList();

        Assert.True(untested.Count == 0, $"No test follows these procedures. Write or change one, and mark it with [Follows]:\n{string.Join('\n', untested)}");
        Assert.True(outdated.Count == 0, $"Tests follow these procedures, which the manual lacks:\n{string.Join('\n', outdated)}");
    }

    [Fact]
    public void Lists_and_numbered_headings_count_but_code_does_not()
    {
        const string Page = "# One\n1. a\n```\n# comment\n1. output\n```\n2. b\n\n1. c\n## Two\n### 1. d\n### 2. e\n### 3. f\n";

        Assert.Equal([("One", 2), ("One", 1), ("Two", 3)], Manual.FindProcedures(Page));
    }
}
