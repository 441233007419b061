using System.Reflection;
using System.Reflection.Emit;

namespace Gossip.Codecs;

/// <summary>
/// Proves from its IL that a constructor only stores its arguments. It has no branch, and its initializers see neither an argument nor the new object.
/// Whatever else it does is not proven.
/// </summary>
internal sealed class ConstructorProof
{
    private const int MaxCallDepth = 8;

    // What a variable or a field holds is the position of the constructor's parameter, or one of these.
    private const int NewObject = -1;
    private const int Unrelated = -2;

    private readonly Dictionary<(Module, int), int> _fields = [];

    private ConstructorProof()
    {
    }

    /// <param name="constructor">The constructor that a reader calls.</param>
    /// <param name="members">For each parameter, the member whose value the reader passes, or null if it has none.</param>
    public static bool OnlyStores(ConstructorInfo constructor, IReadOnlyList<ValueMember?> members)
    {
        var proof = new ConstructorProof();
        var parameters = constructor.GetParameters();
        var result = proof.Run(constructor, [NewObject, .. Enumerable.Range(0, parameters.Length)], depth: 0);
        return result is not null && Array.TrueForAll(parameters, parameter => proof.IsStored(parameter, members[parameter.Position]?.Field));
    }

    private static (Module, int) KeyOf(MemberInfo field) => (field.Module, field.MetadataToken);

    /// <summary>The names of the behaviours list their values, as <c>Popref_popi_pop1</c> does.</summary>
    private static int CountOf(StackBehaviour behaviour) => behaviour is StackBehaviour.Pop0 or StackBehaviour.Push0 ? 0 : $"{behaviour}".Split('_').Length;

    private static int[] Pop(Stack<int> stack, int count) => [.. Enumerable.Range(0, count).Select(_ => stack.Pop()).Reverse()];

    private static bool AreUnrelated(int[] values) => Array.TrueForAll(values, static value => value == Unrelated);

    /// <summary>Any other instruction may only compute with what is unrelated.</summary>
    private static bool Compute(OpCode code, Stack<int> stack)
    {
        if (code.FlowControl is not (FlowControl.Next or FlowControl.Meta) || !AreUnrelated(Pop(stack, CountOf(code.StackBehaviourPop))))
        {
            return false;
        }

        return CountOf(code.StackBehaviourPush) == 0 || Push(stack, Unrelated);
    }

    private static bool Push(Stack<int> stack, int value)
    {
        stack.Push(value);
        return true;
    }

    private static bool Assign<TKey>(Dictionary<TKey, int> places, TKey place, int value)
        where TKey : notnull
    {
        places[place] = value;
        return true;
    }

    private bool IsStored(ParameterInfo parameter, FieldInfo? field) => field?.FieldType == parameter.ParameterType && ContentOf(field) == parameter.Position;

    private int ContentOf(MemberInfo field) => _fields.GetValueOrDefault(KeyOf(field), Unrelated);

    /// <summary>Follows a method to its end. Returns what it returns, or null if it does something that is not proven.</summary>
    private int? Run(MethodBase method, int[] arguments, int depth)
    {
        Stack<int> stack = [];
        Dictionary<int, int> locals = [];
        foreach (var step in Instruction.AllOf(method))
        {
            if (step.Code == OpCodes.Ret)
            {
                return stack.FirstOrDefault(Unrelated);
            }

            var isProven = step.Name switch
            {
                "ldarg" => Push(stack, arguments[step.Slot]),
                "ldloc" => Push(stack, locals.GetValueOrDefault(step.Slot, Unrelated)),
                "stloc" => Assign(locals, step.Slot, stack.Pop()),
                "dup" => Push(stack, stack.Peek()),
                "ldarga" or "starg" => arguments[step.Slot] == Unrelated && Compute(step.Code, stack),
                "ldloca" => locals.GetValueOrDefault(step.Slot, Unrelated) == Unrelated && Compute(step.Code, stack),
                "ldfld" or "ldflda" or "stfld" => AccessField(step, stack),
                "call" or "callvirt" or "newobj" => Call(step, stack, depth),
                _ => Compute(step.Code, stack),
            };
            if (!isProven)
            {
                return null;
            }
        }

        return null;
    }

    private bool AccessField(Instruction step, Stack<int> stack)
    {
        var owner = stack.ElementAt(CountOf(step.Code.StackBehaviourPop) - 1);
        if (owner != NewObject)
        {
            return Compute(step.Code, stack);
        }

        var field = step.Member!;
        var top = Pop(stack, CountOf(step.Code.StackBehaviourPop))[^1];
        return step.Name switch
        {
            "stfld" => Assign(_fields, KeyOf(field), top),
            "ldfld" => Push(stack, ContentOf(field)),
            _ => ContentOf(field) == Unrelated && Push(stack, Unrelated), // an address would let any code change the field
        };
    }

    private bool Call(Instruction step, Stack<int> stack, int depth)
    {
        var method = (MethodBase)step.Member!;
        var creates = step.Code == OpCodes.Newobj;
        var arguments = Pop(stack, method.GetParameters().Length);
        if (!method.IsStatic)
        {
            arguments = [creates ? Unrelated : stack.Pop(), .. arguments];
        }

        if (ResultOf(method, arguments, depth) is not { } result)
        {
            return false;
        }

        var hasResult = creates || (method is MethodInfo { ReturnType: var type } && type != typeof(void));
        return !hasResult || Push(stack, result);
    }

    private int? ResultOf(MethodBase method, int[] arguments, int depth)
    {
        if (TypeOrigin.IsLibrary(method.Module.Assembly) && AreUnrelated(arguments))
        {
            return Unrelated;
        }

        var mayBeOverridden = method is { IsVirtual: true, IsFinal: false };
        return mayBeOverridden || depth == MaxCallDepth ? null : Run(method, arguments, depth + 1);
    }
}
