using Gossip.Generator;
using Gossip.Tests.Architecture;
using Microsoft.CodeAnalysis;
using Xunit;

namespace Gossip.Tests.Wire;

/// <summary>Compares the last part of gossip.proto with the declarations in the code.</summary>
[Slow]
public class DeclaredSchemaTests
{
    private const string Variable = "GOSSIP_WRITE_SCHEMA";

    [Fact]
    public void Schema_ends_with_the_declared_messages()
    {
        var types = ModuleDependencyTests.Library.Value.GetSymbolsWithName(static _ => true, SymbolFilter.Type, TestContext.Current.CancellationToken);
        var declared = ProtoSchema.Describe(types.Cast<INamedTypeSymbol>().OrderBy(static type => type.ToDisplayString(), StringComparer.Ordinal));
        var path = Path.Combine(RepositoryFile.Folder, "src", "Gossip", "Common", "Wire", "gossip.proto");
        var text = File.ReadAllText(path).ReplaceLineEndings("\n");
        var start = (text + "\n").IndexOf("\n\n", text.IndexOf("// The rest of this file is generated", StringComparison.Ordinal), StringComparison.Ordinal)
            + 1;
        if (Environment.GetEnvironmentVariable(Variable) == "1")
        {
            File.WriteAllText(path, text[..start] + declared);
        }

        Assert.True(text[start..] == declared, $"gossip.proto differs from the declarations. Run this test once with {Variable}=1 to rewrite the file.");
    }
}
