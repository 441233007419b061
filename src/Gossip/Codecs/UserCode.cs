using System.Reflection;

namespace Gossip.Codecs;

/// <summary>Tells the application's types from those that it cannot change.</summary>
internal static class UserCode
{
    /// <summary>Whether a type is of .NET, of Orleans or of this library. Many applications begin their names with "Orleans" too.</summary>
    public static bool IsLibrary(Type type) => IsLibrary(type.Assembly);

    /// <inheritdoc cref="IsLibrary(Type)"/>
    public static bool IsLibrary(Assembly assembly)
    {
        var name = assembly.FullName.AsSpan();
        if (assembly == typeof(UserCode).Assembly || name.StartsWith("System."))
        {
            return true;
        }

        return name.StartsWith("Orleans.") && assembly.GetCustomAttribute<AssemblyCompanyAttribute>()?.Company is "Microsoft" or "Microsoft Corporation";
    }
}
