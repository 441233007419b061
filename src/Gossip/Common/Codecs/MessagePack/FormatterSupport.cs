using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Gossip.Codecs;

/// <summary>
/// Says whether a program can use MessagePack-CSharp's serializer, resolvers and comparers, which need reflection and generate code. The trimmer and the native
/// compiler know the answer. They remove the code that it guards, and so do not warn about that library.
/// </summary>
internal static class FormatterSupport
{
    private const string Switch = "Gossip.MessagePackFormatters";

    /// <summary>False with native AOT, and in a trimmed program for which Orleans.Gossip.targets finds no use of the formatters.</summary>
    /// <remarks>The order matters: the trimmer evaluates from the left, and gives up at a value that it does not know.</remarks>
    [FeatureGuard(typeof(RequiresDynamicCodeAttribute))]
#pragma warning disable IL4000 // the analyzer does not understand a conjunction
    public static bool IsAvailable => IsKept && RuntimeFeature.IsDynamicCodeSupported;
#pragma warning restore IL4000

    [FeatureSwitchDefinition(Switch)]
    private static bool IsKept { get; } = !AppContext.TryGetSwitch(Switch, out var isKept) || isKept;
}
