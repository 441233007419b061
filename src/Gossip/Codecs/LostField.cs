using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Gossip.Codecs;

/// <summary>Finds fields that a message would lose: a getter returns the field, and the receiver cannot set it.</summary>
/// <remarks>
/// Only a getter's IL shows whether it returns a field or computes a value. A computed value loses no data, because the receiver can compute it again. If the
/// IL is inconclusive, the type is accepted. Native AOT applications have no IL, so all types are accepted there.
/// </remarks>
internal static class LostField
{
    // Instructions of the intermediate language, ECMA-335, partition III
    private const byte Nop = 0x00;
    private const byte LoadThis = 0x02;
    private const byte LoadLocal = 0x06;
    private const byte StoreLocal = 0x0A;
    private const byte Call = 0x28;
    private const byte Return = 0x2A;
    private const byte Branch = 0x2B;
    private const byte CallVirtual = 0x6F;
    private const byte NewObject = 0x73;
    private const byte LoadField = 0x7B;
    private const byte LoadFieldAddress = 0x7C;
    private const byte StoreField = 0x7D;

    /// <summary>Gets the field that a property without a setter returns, if the receiver cannot set that field. Otherwise null.</summary>
    public static FieldInfo? Find(JsonTypeInfo info, JsonPropertyInfo property)
    {
        if (property.AttributeProvider is not PropertyInfo { GetMethod: { DeclaringType: { } type } getter })
        {
            return null;
        }

        var isFrameworkType = type.Namespace?.Split('.')[0] == nameof(System); // accepted, because users cannot change it
        var mayBeRestored = info.OnDeserialized is not null || property.ObjectCreationHandling == JsonObjectCreationHandling.Populate;
        if (isFrameworkType || mayBeRestored)
        {
            return null;
        }

        var token = GetReturnedFieldToken(getter);
        if (token.IsEmpty || ResolveFieldToken(getter, token) is not { } field || field.DeclaringType != type)
        {
            return null;
        }

        return IsSetByMember(info, field, token) || IsSetByConstructor(info, token) ? null : field;
    }

    /// <summary>Whether a getter returns a field rather than a computed value.</summary>
    public static bool ReturnsField(MethodInfo getter) => GetReturnedFieldToken(getter).Length > 0;

    /// <summary>Whether a getter uses a field of its own object.</summary>
    public static bool Reads(MethodInfo getter, FieldInfo field)
    {
        const byte FieldTable = 0x04, MemberTable = 0x0A; // the last byte of a token
        for (var code = GetIL(getter); !code.IsEmpty; code = code[1..])
        {
            try
            {
                if (code is [LoadThis, LoadField or LoadFieldAddress, _, _, _, FieldTable or MemberTable, ..]
                    && ResolveFieldToken(getter, code[2..6])?.HasSameMetadataDefinitionAs(field) == true)
                {
                    return true;
                }
            }
            catch (ArgumentException)
            {
                // The bytes belong to a constant, and only look like these instructions.
            }
        }

        return false;
    }

    /// <summary>
    /// Gets the metadata token of the field that a getter returns, either directly or through AsReadOnly, ToArray or ToList. Empty for other getters.
    /// </summary>
    private static ReadOnlySpan<byte> GetReturnedFieldToken(MethodInfo getter)
    {
        var code = GetIL(getter);
        if (code is [Nop, ..]) // in debug builds
        {
            code = code[1..];
        }

        if (code is not [LoadThis, LoadField, _, _, _, _, ..])
        {
            return [];
        }

        var rest = code[6..];
        if (rest is [Call or CallVirtual, _, _, _, _, ..] && IsCopyMethod(getter, rest[1..5]))
        {
            rest = rest[5..];
        }

        return rest is [Return] or [StoreLocal, Branch, 0, LoadLocal, Return] ? code[2..6] : [];
    }

    private static bool IsSetByMember(JsonTypeInfo info, FieldInfo field, ReadOnlySpan<byte> token)
    {
        foreach (var member in info.Properties)
        {
            var setsField = member.Set is not null && member.AttributeProvider switch
            {
                FieldInfo other => other.HasSameMetadataDefinitionAs(field),
                PropertyInfo { SetMethod: { } setter } => GetIL(setter).IndexOf(token) >= 0,
                _ => false,
            };
            if (setsField)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Whether the constructor may set the field from its parameters. False if there are no parameters, or if the constructor only assigns a new, empty object
    /// to the field.
    /// </summary>
    private static bool IsSetByConstructor(JsonTypeInfo info, ReadOnlySpan<byte> token)
    {
        if (!info.Properties.Any(static member => member.AssociatedParameter is not null))
        {
            return false;
        }

        var code = info.ConstructorAttributeProvider is ConstructorInfo constructor ? GetIL(constructor) : [];
        var tokenOffset = code.IndexOf(token);
        return tokenOffset < 7 || tokenOffset != code.LastIndexOf(token)
            || code[(tokenOffset - 7)..tokenOffset] is not [LoadThis, NewObject, _, _, _, _, StoreField];
    }

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "A method that was changed by trimming is accepted.")]
    private static ReadOnlySpan<byte> GetIL(MethodBase method) => RuntimeFeature.IsDynamicCodeSupported ? method.GetMethodBody()?.GetILAsByteArray() : [];

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "The getter uses the field, so trimming keeps it.")]
    private static FieldInfo? ResolveFieldToken(MethodInfo getter, ReadOnlySpan<byte> token) =>
        getter.Module.ResolveField(BitConverter.ToInt32(token), getter.DeclaringType!.GetGenericArguments(), null);

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "The getter calls the method, so trimming keeps it.")]
    private static bool IsCopyMethod(MethodInfo getter, ReadOnlySpan<byte> token) =>
        getter.Module.ResolveMethod(BitConverter.ToInt32(token), getter.DeclaringType!.GetGenericArguments(), null)?.Name
            is "AsReadOnly" or "ToArray" or "ToList";
}
