using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Gossip.Codecs;

/// <summary>
/// Says whether a program can use MessagePack-CSharp's serializer, resolvers and comparers, which need reflection and generate code. The trimmer and the native
/// compiler know the answer. They remove the code that it guards, and so do not warn about that library.
/// </summary>
internal static class FormatterSupport
{
#pragma warning disable IL4000 // the analyzer cannot know that the trimmer replaces IsUntrimmed with false
    /// <summary>False with native AOT. Also false in a trimmed program, unless that program has turned the reflection of JSON on again.</summary>
    /// <remarks>The order matters: the trimmer evaluates from the left, and gives up at a value that it does not know.</remarks>
    [FeatureGuard(typeof(RequiresDynamicCodeAttribute))]
    public static bool IsAvailable => (IsUntrimmed || JsonSerializer.IsReflectionEnabledByDefault) && RuntimeFeature.IsDynamicCodeSupported;

    [FeatureGuard(typeof(RequiresUnreferencedCodeAttribute))]
    private static bool IsUntrimmed => true;
#pragma warning restore IL4000
}
