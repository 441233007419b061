using System.Buffers.Binary;
using System.Reflection;
using System.Reflection.Emit;

namespace Gossip.Behaviour;

/// <summary>Reads the instructions of a method (ECMA-335, partition III).</summary>
internal static class MethodCode
{
    private static readonly Dictionary<short, OpCode> Codes =
        typeof(OpCodes).GetFields().Select(static field => (OpCode)field.GetValue(null)!).ToDictionary(static code => code.Value);

    /// <summary>Gets the types, methods and fields that the instructions name.</summary>
    public static IEnumerable<MemberInfo> References(MethodBase method)
    {
        var bytes = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        var typeArguments = method.DeclaringType?.GetGenericArguments();
        var methodArguments = method.IsGenericMethod ? method.GetGenericArguments() : null;
        var position = 0;
        while (position < bytes.Length)
        {
            var isWide = bytes[position] == OpCodes.Prefix1.Value;
            var code = Codes[isWide ? BinaryPrimitives.ReadInt16BigEndian(bytes.AsSpan(position)) : bytes[position]];
            position += code.Size;
            if (code.OperandType is OperandType.InlineField or OperandType.InlineMethod or OperandType.InlineTok or OperandType.InlineType)
            {
                yield return method.Module.ResolveMember(BinaryPrimitives.ReadInt32LittleEndian(bytes.AsSpan(position)), typeArguments, methodArguments)!;
            }

            position += SizeOf(code.OperandType, bytes.AsSpan(position));
        }
    }

    private static int SizeOf(OperandType type, ReadOnlySpan<byte> operand) => type switch
    {
        OperandType.InlineNone => 0,
        OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => sizeof(byte),
        OperandType.InlineVar => sizeof(short),
        OperandType.InlineI8 or OperandType.InlineR => sizeof(long),
        OperandType.InlineSwitch => sizeof(int) * (1 + BinaryPrimitives.ReadInt32LittleEndian(operand)),
        _ => sizeof(int),
    };
}
