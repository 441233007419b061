// Prints the tests of a built assembly that use only the library's public API, and writes a copy that hides the other test classes.
// .ci/behaviour runs that copy against a later library.

using System.Reflection;
using Gossip.Behaviour;

if (args is not [var path, var copy])
{
    Console.Error.WriteLine("usage: Gossip.Behaviour TEST_ASSEMBLY COPY");
    return 2;
}

var assembly = Assembly.LoadFrom(path);
var rule = new PublicApiRule(assembly);
var tests = assembly.GetExportedTypes().Where(static type => !type.IsAbstract).SelectMany(static type => type.GetMethods()).Where(IsTest).ToList();
var chosen = tests.Where(test => !IsLong(test) && rule.Allows(test)).ToList();
foreach (var test in chosen)
{
    Console.WriteLine($"{test.ReflectedType!.FullName}.{test.Name}");
}

var unused = tests.Select(static test => test.ReflectedType!).Except(chosen.Select(static test => test.ReflectedType!));
HiddenClasses.WriteCopy(path, copy, unused);
Console.Error.WriteLine($"{assembly.GetName().Name}: {chosen.Count} of {tests.Count} tests are short, and use only the public API");
return chosen.Count > 0 ? 0 : 1;

static bool IsTest(MethodInfo method) => Has(method, "FactAttribute") || Has(method, "TheoryAttribute");

static bool IsLong(MethodInfo test) => Has(test, "LongAttribute") || Has(test.ReflectedType!, "LongAttribute");

static bool Has(MemberInfo member, string attribute) => member.CustomAttributes.Any(data => data.AttributeType.Name == attribute);
