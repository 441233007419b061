using System.Collections.Concurrent;
using System.Reflection;
using Orleans.Serialization;

namespace Orleans.Clustering.Gossip;

/// <summary>Tells the types of .NET and Orleans from those of the application and its other packages.</summary>
internal static class TypeOrigin
{
    private static readonly Assembly[] OrleansCore = [typeof(Grain).Assembly, typeof(IClusterClient).Assembly, typeof(Serializer).Assembly];
    private static readonly ConcurrentDictionary<Assembly, bool> Platform = new();

    /// <summary>Whether a type is of .NET or of Orleans' core. Orleans keeps the serialized form of those the same across versions.</summary>
    public static bool IsPlatform(Type type) => Platform.GetOrAdd(
        type.Assembly, static assembly => OrleansCore.Contains(assembly) || assembly.FullName!.StartsWith("System.", StringComparison.Ordinal));

    /// <summary>Whether a type is of any of Orleans' packages. The name is not enough, because other authors' packages also begin with "Orleans".</summary>
    public static bool IsOrleans(Type type) => ProductOf(type) == ProductOf(typeof(Grain));

    public static bool IsOrleansOrOurs(Type type) => IsOrleans(type) || type.Assembly == typeof(TypeOrigin).Assembly;

    private static string? ProductOf(Type type) => type.Assembly.GetCustomAttribute<AssemblyProductAttribute>()?.Product;
}
