using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Compiles programs that use the packages of this repository and of Orleans.</summary>
internal static class Compiler
{
    private const string Console = """
        global using System;
        global using System.Collections.Generic;
        global using System.IO;
        global using System.Linq;
        global using System.Net.Http;
        global using System.Threading;
        global using System.Threading.Tasks;
        """;

    private const string Worker = """
        global using Microsoft.Extensions.Configuration;
        global using Microsoft.Extensions.DependencyInjection;
        global using Microsoft.Extensions.Hosting;
        global using Microsoft.Extensions.Logging;
        """;

    private const string Web = """
        global using Microsoft.AspNetCore.Builder;
        global using Microsoft.AspNetCore.Hosting;
        global using Microsoft.AspNetCore.Http;
        global using Microsoft.AspNetCore.Routing;
        global using System.Net.Http.Json;
        """;

    private const string Orleans = """
        global using Orleans;
        global using Orleans.Hosting;
        global using Orleans.Runtime;
        """;

    private static readonly CSharpParseOptions Language = new(LanguageVersion.Latest);

    private static readonly Lazy<MetadataReference[]> References = new(() =>
        [.. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator).Select(path => MetadataReference.CreateFromFile(path))]);

    public static CompilationUnitSyntax Parse(string code) => CSharpSyntaxTree.ParseText(code, Language).GetCompilationUnitRoot();

    /// <summary>Gets the errors of a program in a web application with Orleans.</summary>
    public static IEnumerable<Diagnostic> Errors(params IReadOnlyCollection<CompilationUnitSyntax> files) =>
        Errors(Compile(Usings("web", hasOrleans: true), files));

    public static IEnumerable<Diagnostic> Errors(CSharpCompilation program) =>
        program.GetDiagnostics(TestContext.Current.CancellationToken).Where(static diagnostic => diagnostic.Severity == DiagnosticSeverity.Error);

    /// <summary>Gets the namespaces that a project imports by itself.</summary>
    /// <param name="template">The template of <c>dotnet new</c>: console, worker or web.</param>
    /// <param name="hasOrleans">Whether it has a package of Orleans, each of which imports some more.</param>
    public static string Usings(string template, bool hasOrleans) =>
        string.Join('\n', Console, template is "console" ? "" : Worker, template is "web" ? Web : "", hasOrleans ? Orleans : "");

    public static CSharpCompilation Compile(string usings, params IReadOnlyCollection<CompilationUnitSyntax> files) => CSharpCompilation.Create(
        "example",
        [.. files.Select(static file => CSharpSyntaxTree.Create(file, Language)), CSharpSyntaxTree.ParseText(usings, Language)],
        References.Value,
        new CSharpCompilationOptions(
            files.Any(static file => file.Members.Any(static member => member is GlobalStatementSyntax))
                ? OutputKind.ConsoleApplication
                : OutputKind.DynamicallyLinkedLibrary,
            nullableContextOptions: NullableContextOptions.Enable));
}
