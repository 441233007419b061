using System.Text.RegularExpressions;
using System.Xml.Linq;
using Gossip.Tests;
using Gossip.Tests.Wire;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>
/// Compiles the C# examples of the README and the docs as they stand, in a project of the template that the page names last. An example stands alone
/// or continues the first one of its page. An example that names its file is compiled with the files before it.
/// </summary>
public partial class DocumentationTests
{
    /// <summary>Gets the README, the docs and the READMEs of the packages.</summary>
    public static IEnumerable<string> Files =>
        Directory.EnumerateFiles(RepositoryFile.Folder, "*.md", SearchOption.AllDirectories)
            .Select(static path => Path.GetRelativePath(RepositoryFile.Folder, path).Replace('\\', '/'))
            .Where(
                static path => path == "README.md" || path.StartsWith("docs/", StringComparison.Ordinal) || path.StartsWith("src/", StringComparison.Ordinal))
            .Order(StringComparer.Ordinal);

    public static TheoryData<string> Pages => [.. Files.Where(static path => Example().IsMatch(RepositoryFile.Read(path)))];

    [Theory]
    [MemberData(nameof(Pages))]
    [Slow]
    public void Examples_compile(string page)
    {
        var text = RepositoryFile.Read(page);
        var examples = Example().Matches(text);
        var first = Compiler.Parse(examples[0].Groups["code"].Value);
        List<string> errors = [];
        foreach (Match example in examples)
        {
            var program = Compiler.Parse(example.Groups["code"].Value);
            var usings = Compiler.Usings(
                Template(text[..example.Index]),
                hasOrleans: page.Contains("rleans", StringComparison.Ordinal)
                    || page.Contains("silo", StringComparison.Ordinal)
                    || example.Value.Contains("UseOrleans", StringComparison.Ordinal));
            if (ExampleFiles.Read(example.Value).Keys.SingleOrDefault() is { } name)
            {
                var files = ExampleFiles.Read(text[..(example.Index + example.Length)]);
                errors.AddRange(Errors(usings, [.. files.Values.Select(Compiler.Parse)]).Select(error => $"{page}, {name}: {error}"));
            }
            else if (Errors(usings, program).Any()) // it needs the first one
            {
                var line = text.AsSpan(0, example.Groups["code"].Index).Count('\n') + 1;
                errors.AddRange(Errors(usings, example.Index == examples[0].Index ? program : Join(first, program)).Select(
                    error => $"{page}, example at line {line}: {error}"));
            }
        }

        Assert.True(errors.Count == 0, string.Join(Environment.NewLine, errors));
    }

    [Fact]
    public void Readme_adds_the_package_that_its_silo_needs()
    {
        var project = XDocument.Parse(RepositoryFile.Read("src", "Orleans.Clustering.Gossip", "Orleans.Clustering.Gossip.csproj"));

        Assert.Contains(
            $"dotnet add ../MyApp package {project.Descendants("PackageId").Single().Value}", RepositoryFile.Read("README.md"), StringComparison.Ordinal);
    }

    [Fact]
    [Slow]
    public void Readme_example_compiles_with_the_other_way_in()
    {
        var code = Example().Matches(RepositoryFile.Read("README.md"))[0].Groups["code"].Value;
        var beside = code.Replace("// silo.", "silo.", StringComparison.Ordinal);

        Assert.NotEqual(code, beside);
        Assert.Empty(Errors(Compiler.Usings("worker", hasOrleans: true), Compiler.Parse(beside)));
    }

    /// <summary>The host of .NET Aspire is a project of its own, whose packages only its sample has.</summary>
    [Fact]
    [Long]
    public void Example_of_Aspire_compiles()
    {
        const string project = "namespace Projects; public sealed class Shop : Aspire.Hosting.IProjectMetadata { public string ProjectPath => \"\"; }";
        var code = AspireExample().Match(RepositoryFile.Read("docs", "operations", "discovery.md")).Groups["code"].Value;
        var here = new DirectoryInfo(AppContext.BaseDirectory.TrimEnd(Path.DirectorySeparatorChar));
        var packages = Directory.GetFiles(Path.Combine(RepositoryFile.Folder, "samples", "OrleansAspire", "bin", here.Parent!.Name, here.Name), "Aspire.*.dll");

        var program =
            Compiler.Compile(Compiler.Usings("worker", hasOrleans: false) + "global using Aspire.Hosting;", Compiler.Parse(code), Compiler.Parse(project))
                .AddReferences(packages.Select(static path => MetadataReference.CreateFromFile(path)));

        Assert.NotEmpty(code);
        Assert.Empty(Compiler.Errors(program));
    }

    /// <summary>The statements of both, and then their types, as the language demands it.</summary>
    private static CompilationUnitSyntax Join(CompilationUnitSyntax first, CompilationUnitSyntax next)
    {
        var members = first.Members.Concat(next.Members).ToLookup(static member => member is GlobalStatementSyntax);
        return first.WithUsings(first.Usings.AddRange(next.Usings)).WithMembers(SyntaxFactory.List(members[true].Concat(members[false])));
    }

    /// <summary>Gets the template of the project that the text before an example names last. A test project stands beside that project.</summary>
    private static string Template(string text) => Create().Matches(text).LastOrDefault()?.Groups["template"].Value ?? "console";

    private static IEnumerable<string> Errors(string usings, params IReadOnlyCollection<CompilationUnitSyntax> program) =>
        Compiler.Errors(Compiler.Compile(usings, program))
            .Select(static error =>
                $"{error.GetMessage(null)} "
                + $"('{error.Location.SourceTree?.GetText().Lines[error.Location.GetLineSpan().StartLinePosition.Line].ToString().Trim()}')");

    [GeneratedRegex(@"^ *```csharp\r?\n(?<code>.*?)^ *```", RegexOptions.Singleline | RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex Example();

    [GeneratedRegex(@"^ *```c#\r?\n(?<code>.*?)^ *```", RegexOptions.Singleline | RegexOptions.Multiline | RegexOptions.ExplicitCapture)]
    private static partial Regex AspireExample();

    [GeneratedRegex("dotnet new (?!xunit)(?<template>[a-z]+)", RegexOptions.ExplicitCapture)]
    private static partial Regex Create();
}
