using System.Reflection;

namespace Gossip.Behaviour;

/// <summary>Decides whether a test, with all helpers that it reaches, could be a user's program.</summary>
internal sealed class PublicApiRule(Assembly tests)
{
    private const BindingFlags Declared =
        BindingFlags.DeclaredOnly | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static;

    /// <summary>What the test projects share, from version 0.7 on.</summary>
    private const string Kit = "Gossip.TestKit.dll";

    /// <summary>
    /// They use a few internals to play an operator or a machine, as for a crash. Without this exception, few tests with faults would be left.
    /// </summary>
    private static readonly string[] Harnesses = ["LocalCluster", "MemoryNodes", "VirtualRun"];

    private readonly Dictionary<MemberInfo, MemberInfo[]> _uses = [];

    public bool Allows(MethodInfo test)
    {
        HashSet<MemberInfo> seen = [test, .. test.ReflectedType!.GetConstructors()];
        Queue<MemberInfo> open = new(seen);
        while (open.TryDequeue(out var member))
        {
            if (IsForbidden(member))
            {
                return false;
            }

            foreach (var used in UsesOf(member).Where(seen.Add))
            {
                open.Enqueue(used);
            }
        }

        return true;
    }

    private static bool IsVisible(MemberInfo member) => member switch
    {
        Type { IsTypeDefinition: true } type => type.IsVisible,
        MethodBase method => method.IsPublic || method.IsFamily || method.IsFamilyOrAssembly,
        FieldInfo field => field.IsPublic || field.IsFamily || field.IsFamilyOrAssembly,
        _ => true,
    };

    /// <summary>The simulation is made of internals. Tests that read the repository compare the library with their own version's files.</summary>
    private bool IsForbidden(MemberInfo member)
    {
        if (IsOfTests(member))
        {
            return member is Type { Name: "RepositoryFile" };
        }

        var module = member.Module.Name;
        var isOurs = module.Contains("Gossip", StringComparison.Ordinal);
        return module == "Gossip.Simulation.dll" || (isOurs && !IsVisible(member));
    }

    private bool IsOfTests(MemberInfo member) => member.Module.Assembly == tests || member.Module.Name == Kit;

    private MemberInfo[] UsesOf(MemberInfo member)
    {
        if (!_uses.TryGetValue(member, out var uses))
        {
            uses = [.. PartsOf(member).Concat(CodeOf(member)).OfType<MemberInfo>()];
            _uses.Add(member, uses);
        }

        return uses;
    }

    private static MemberInfo?[] PartsOf(MemberInfo member) => member switch
    {
        Type { HasElementType: true } type => [type.GetElementType()],
        Type { IsConstructedGenericType: true } type => [type.GetGenericTypeDefinition(), .. type.GenericTypeArguments],
        Type => [],
        MethodInfo method => [method.DeclaringType, .. method.GetGenericArguments()],
        _ => [member.DeclaringType],
    };

    /// <summary>Virtual methods count with their type, because no instruction of the test names them. The bodies of async methods are among them.</summary>
    private MemberInfo?[] CodeOf(MemberInfo member) => member switch
    {
        _ when !IsOfTests(member) => [],
        _ when Harnesses.Contains(member.DeclaringType?.Name) => [],
        Type { IsTypeDefinition: true } type =>
            [type.BaseType, type.TypeInitializer, .. type.GetInterfaces(), .. type.GetMethods(Declared).Where(static method => method.IsVirtual)],
        MethodBase method => [.. MethodCode.References(method)],
        _ => [],
    };
}
