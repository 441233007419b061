using System.Reflection;
using Xunit.Runner.InProc.SystemConsole;

namespace Gossip.Tests;

/// <summary>Runs the tests, or one method that a test needs in a process of its own (see <see cref="ChildTest"/>).</summary>
internal static class Program
{
    private static async Task<int> Main(string[] arguments)
    {
        if (arguments is not ["child", var typeName, var methodName])
        {
            return await ConsoleRunner.Run(arguments);
        }

        SpareThreads.Reserve();
        var type = Type.GetType(typeName, throwOnError: true)!;
        var method = type.GetMethod(methodName, BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static)!;
        var owner = method.IsStatic ? null : Activator.CreateInstance(type);
        var errors = Console.Error; // now, because the method may use up all descriptors
        try
        {
            await Task.Run(() => method.Invoke(owner, null) as Task ?? Task.CompletedTask);
            return 0;
        }
        catch (Exception e)
        {
            await errors.WriteLineAsync(e.ToString());
            return 1;
        }
        finally
        {
            (owner as IDisposable)?.Dispose();
        }
    }
}
