using System.Collections;
using System.Reflection;

namespace Gossip.Compatibility;

/// <summary>Prints the bytes that a version's own tests pin, by what they call them: <c>group name bytes</c>.</summary>
public static class GoldenBytes
{
    private const BindingFlags Any = BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>Prints all.</summary>
    /// <param name="tests">The built <c>Gossip.Tests.dll</c>.</param>
    public static void Print(string tests)
    {
        var folder = Path.GetDirectoryName(Path.GetFullPath(tests))!;
        AppDomain.CurrentDomain.AssemblyResolve += (_, wanted) => Assembly.LoadFrom(Path.Combine(folder, new AssemblyName(wanted.Name).Name + ".dll"));
        var assembly = Assembly.LoadFrom(Path.GetFullPath(tests));
        var packets = assembly.GetType("Gossip.Tests.Wire.GoldenPackets", throwOnError: true)!;
        foreach (var group in new[] { "Control", "Data", "Agreement", "Streams" })
        {
            foreach (var (name, bytes) in (IEnumerable<(string, byte[])>)packets.GetProperty(group, Any)!.GetValue(null)!)
            {
                Print(group, name, bytes);
            }
        }

        var samples = assembly.GetType("Gossip.Tests.Agreement.AgreementFormatTests")
            ?? assembly.GetType("Gossip.Tests.Agreement.AgreementCodecTests", throwOnError: true)!; // the name in the first release
        foreach (var (list, format) in new[] { ("AllRequests", "AgreementFormat"), ("AllReplies", "AgreementFormat"), ("AllRecords", "RecordFormat") })
        {
            var index = 0;
            foreach (var item in (IEnumerable)samples.GetMethod(list, Any)!.Invoke(null, null)!)
            {
                var encode = typeof(GossipNode).Assembly.GetType("Gossip.Agreement." + format, throwOnError: true)!.GetMethods(Any)
                    .First(method => method.Name == "Encode" && method.GetParameters() is [var only] && only.ParameterType.IsInstanceOfType(item));
                Print(list, $"{index++}", (byte[])encode.Invoke(null, [item])!);
            }
        }
    }

    private static void Print(string group, string name, byte[] bytes) => Console.WriteLine($"{group} {name} {Convert.ToHexStringLower(bytes)}");
}
