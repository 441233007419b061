using System.Buffers.Binary;
using System.Collections.Frozen;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Reflection.Emit;
using System.Runtime.CompilerServices;

namespace Gossip.Codecs;

/// <summary>One instruction of a method's IL.</summary>
/// <param name="Code">The operation.</param>
/// <param name="Slot">The number of the argument or the local variable that it names.</param>
/// <param name="Member">The field or the method that it names.</param>
[UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "A body that trimming has changed is the one that runs.")]
internal sealed record Instruction(OpCode Code, int Slot, MemberInfo? Member)
{
    /// <summary>The operation without its variant: <c>ldarg</c> for <c>ldarg.1</c> and <c>ldarg.s</c>.</summary>
    public string Name => Code.Name!.Split('.')[0];

    private static FrozenDictionary<short, OpCode> Codes =>
        field ??= typeof(OpCodes).GetFields().Select(static each => (OpCode)each.GetValue(null)!).ToFrozenDictionary(static code => code.Value);

    /// <summary>Gets the instructions of a method, or none if they cannot be read, as with native AOT.</summary>
    public static List<Instruction> AllOf(MethodBase method)
    {
        if (!RuntimeFeature.IsDynamicCodeSupported)
        {
            return [];
        }

        try
        {
            List<Instruction> all = [];
            ReadOnlySpan<byte> rest = method.GetMethodBody()?.GetILAsByteArray();
            while (!rest.IsEmpty)
            {
                all.Add(Read(method, ref rest));
            }

            return all;
        }
        catch (Exception e) when (e is IOException or TypeLoadException or MissingMemberException or ArgumentException or InvalidOperationException)
        {
            return []; // it names an assembly that was not deployed
        }
    }

    public bool Names(FieldInfo field) => Member?.HasSameMetadataDefinitionAs(field) == true;

    private static Instruction Read(MethodBase method, ref ReadOnlySpan<byte> rest)
    {
        var hasTwoBytes = rest[0] == OpCodes.Prefix1.Value;
        var code = Codes[hasTwoBytes ? BinaryPrimitives.ReadInt16BigEndian(rest) : rest[0]];
        var operand = rest[code.Size..];
        rest = operand[SizeOf(code.OperandType, operand)..];
        return code.OperandType switch
        {
            OperandType.InlineNone => new(code, (int)char.GetNumericValue(code.Name![^1]), null),
            OperandType.ShortInlineVar => new(code, operand[0], null),
            OperandType.InlineVar => new(code, BinaryPrimitives.ReadUInt16LittleEndian(operand), null),
            OperandType.InlineField or OperandType.InlineMethod => new(code, 0, Resolve(method, BinaryPrimitives.ReadInt32LittleEndian(operand))),
            _ => new(code, 0, null),
        };
    }

    private static int SizeOf(OperandType type, ReadOnlySpan<byte> operand) => type switch
    {
        OperandType.InlineNone => 0,
        OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
        OperandType.InlineVar => 2,
        OperandType.InlineI8 or OperandType.InlineR => 8,
        OperandType.InlineSwitch => 4 + (4 * BinaryPrimitives.ReadInt32LittleEndian(operand)),
        _ => 4,
    };

    private static MemberInfo? Resolve(MethodBase method, int token) =>
        method.Module.ResolveMember(token, method.DeclaringType?.GenericTypeArguments, method.IsGenericMethod ? method.GetGenericArguments() : null);
}
