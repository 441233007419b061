using Gossip.Generator;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Xunit;

namespace Gossip.Tests.Wire;

/// <summary>Mistakes in declarations stop the build. <see cref="DeclaredFormatTests"/> covers the generated code.</summary>
[Slow]
public class WireGeneratorTests
{
    private const string Kinds = "[WireMessage, KindField(1, typeof(int))] abstract partial record M;";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("[WireMessage] partial record M([Field(1)] int A, [Field(1)] int B);", "two fields of M have the number 1")]
    [InlineData("[WireMessage] partial record M([Field(1)] string A);", "the text A needs MaxBytes")]
    [InlineData("[WireMessage] partial record M([Field(1)] double A);", "A has the type Double")]
    [InlineData("[WireMessage] partial record M([Field(1)] M? A);", "M contains itself")]
    [InlineData("[WireMessage] partial record M([Inline] A A); record A { bool IsWellFormed() => false; }", "A.IsWellFormed would not be called")]
    [InlineData(Kinds + "record A : M;", "A needs [WireKind]")]
    [InlineData(Kinds + "[WireKind(1)] record A : M; [WireKind(1)] record B : M;", "two derived types of M have the kind 1")]
    [InlineData(Kinds + "[WireKind(1)] record A([Field(2)] long X) : M; [WireKind(2)] record B([Field(2, Max = 5)] long Y) : M;", "X and Y share the number 2")]
    public void Wrong_declaration_is_a_compiler_error(string declaration, string problem)
    {
        Driver().RunGeneratorsAndUpdateCompilation(Compile(declaration), out var output, out _, Token);

        Assert.Contains(
            output.GetParseDiagnostics(Token),
            error => error.Severity == DiagnosticSeverity.Error && error.GetMessage(null).Contains(problem, StringComparison.Ordinal));
    }

    [Fact]
    public void Edit_of_other_code_leaves_the_generated_file_cached()
    {
        var compilation = Compile("[WireMessage] partial record M([Field(1)] int A);");

        var driver = Driver().RunGenerators(compilation, Token).RunGenerators(compilation.AddSyntaxTrees(Parse("class Other;")), Token);

        var step = Assert.Single(driver.GetRunResult().Results[0].TrackedOutputSteps.Values.SelectMany(static steps => steps));
        Assert.Equal(IncrementalStepRunReason.Cached, Assert.Single(step.Outputs).Reason);
    }

    private static CSharpGeneratorDriver Driver() =>
        CSharpGeneratorDriver.Create([new WireGenerator().AsSourceGenerator()], driverOptions: new(default, trackIncrementalGeneratorSteps: true));

    private static SyntaxTree Parse(string text) => CSharpSyntaxTree.ParseText($"using System; {text}", cancellationToken: Token);

    private static CSharpCompilation Compile(string declaration) => CSharpCompilation.Create(
        "Declared",
        [Parse(RepositoryFile.Read("src", "Gossip", "Common", "Wire", "Declarations.cs")), Parse($"using Gossip.Wire; namespace Declared; {declaration}")],
        [MetadataReference.CreateFromFile(typeof(object).Assembly.Location)],
        new(OutputKind.DynamicallyLinkedLibrary, nullableContextOptions: NullableContextOptions.Enable));
}
