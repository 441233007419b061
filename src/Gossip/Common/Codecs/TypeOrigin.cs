using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;

namespace Gossip.Codecs;

/// <summary>All rules that decide whose type a type is.</summary>
internal static class TypeOrigin
{
    private static readonly string[] OrleansCore = ["Orleans.Core.Abstractions", "Orleans.Core", "Orleans.Serialization"];
    private static readonly ConcurrentDictionary<Assembly, bool> Platform = new();

    /// <summary>Whether a type is of .NET, of Orleans or of this assembly.</summary>
    public static bool IsLibrary(Type type) => IsLibrary(type.Assembly);

    /// <inheritdoc cref="IsLibrary(Type)"/>
    public static bool IsLibrary(Assembly assembly) => assembly == typeof(TypeOrigin).Assembly || IsDotNet(assembly) || IsOrleans(assembly);

    /// <summary>Whether a type is of .NET or of Orleans' core. Orleans keeps the serialized form of those the same across versions.</summary>
    public static bool IsPlatform(Type type) => Platform.GetOrAdd(
        type.Assembly, static assembly => IsDotNet(assembly) || OrleansCore.Contains(assembly.GetName().Name, StringComparer.Ordinal));

    /// <summary>Whether a type is of any of Orleans' packages.</summary>
    public static bool IsOrleans(Type type) => IsOrleans(type.Assembly);

    /// <summary>Whether a value is sent and stored without the name of its type. This goes by the namespace, and stored bytes depend on it.</summary>
    public static bool IsOfFramework(Type type) => type.IsArray || type.Namespace.AsSpan() is "System" || type.Namespace.AsSpan().StartsWith("System.");

    /// <summary>Whether a type seems to be source code of the application. A package names its maker, and a project by default only itself.</summary>
    public static bool IsEditable(Type type)
    {
        if (IsLibrary(type) || IsProtobuf(type))
        {
            return false;
        }

        string?[] ownMakers = [null, type.Assembly.GetName().Name, MakerOf(Assembly.GetEntryAssembly())];
        return ownMakers.Contains(MakerOf(type.Assembly));
    }

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "Only the text of an error depends on it.")]
    public static bool IsProtobuf(Type type) => type.GetInterface("Google.Protobuf.IMessage") is not null;

    private static bool IsDotNet(Assembly assembly) => assembly.FullName.AsSpan().StartsWith("System.");

    /// <summary>The name is not enough, because applications and other authors' packages also begin with "Orleans".</summary>
    private static bool IsOrleans(Assembly assembly) =>
        assembly.FullName.AsSpan().StartsWith("Orleans.") && MakerOf(assembly) is "Microsoft" or "Microsoft Corporation";

    private static string? MakerOf(Assembly? assembly) => assembly?.GetCustomAttribute<AssemblyCompanyAttribute>()?.Company;
}
