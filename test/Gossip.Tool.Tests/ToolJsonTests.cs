using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using Xunit;

namespace Gossip.Tool.Tests;

public sealed class ToolJsonTests
{
    /// <summary>A missing type would fail only at run time, and only with <c>--json</c>. So this reads the calls from the tool's own code.</summary>
    [Fact]
    public void Every_type_that_a_verb_prints_is_listed()
    {
        var module = typeof(OutputWriter).Module;
        using var image = new PEReader(File.OpenRead(module.FullyQualifiedName));
        var metadata = image.GetMetadataReader();
        var printed = Enumerable.Range(1, metadata.GetTableRowCount(TableIndex.MethodSpec))
            .Select(MetadataTokens.MethodSpecificationHandle)
            .Where(call => metadata.GetMethodSpecification(call).Method is { Kind: HandleKind.MethodDefinition } method
                && module.ResolveMethod(MetadataTokens.GetToken(method)) is { Name: not nameof(OutputWriter.TableIfText) } called
                && called.DeclaringType == typeof(OutputWriter))
            .Select(call => ((MethodInfo)module.ResolveMethod(MetadataTokens.GetToken(call), [typeof(string)], [typeof(string)])!).GetGenericArguments()[0])
            .ToList();

        Assert.Contains(typeof(ClusterMember), printed);
        Assert.Empty(printed.Where(static type => ToolJson.Default.GetTypeInfo(type) is null).Select(static type => type.FullName).ToList());
    }
}
