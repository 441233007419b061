using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Configuration;

namespace Gossip.Tool;

/// <summary>Explains why a JSON file of the configuration cannot be read. .NET hides the line in an inner exception, counts it from 0, or has none.</summary>
internal static class ConfigurationFile
{
    /// <summary>The end of the message for a word without quotation marks. That message quotes the rest of the file, which may hold keys.</summary>
    private const string InvalidLiteral = "' is an invalid JSON literal";

    private static readonly JsonReaderOptions Dialect = new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true };

    /// <summary>Handles a failure to load a file.</summary>
    /// <exception cref="ConfigurationFileException">The file has a syntax error.</exception>
    public static void OnLoadFailed(FileLoadExceptionContext context)
    {
        var source = context.Provider.Source;
        if (context.Exception is InvalidDataException && source.FileProvider?.GetFileInfo(source.Path!).PhysicalPath is { } path
            && FindError(Encoding.UTF8.GetBytes(File.ReadAllText(path))) is var (line, problem))
        {
            throw new ConfigurationFileException($"Line {line} of '{path}': {problem}");
        }
    }

    private static long LineAt(byte[] json, long index) => json.AsSpan(0, (int)index).Count((byte)'\n') + 1;

    private static (long Line, string Problem)? FindError(byte[] json)
    {
        var reader = new Utf8JsonReader(json, Dialect);
        try
        {
            reader.Read();
            if (reader.TokenType != JsonTokenType.StartObject)
            {
                return (LineAt(json, reader.TokenStartIndex), "The file must hold one object, which begins with {.");
            }

            if (FindRepeatedKey(ref reader, "", new(StringComparer.OrdinalIgnoreCase)) is { } key)
            {
                return (LineAt(json, reader.TokenStartIndex), $"The key {key} is set twice. Remove one of the two.");
            }

            reader.Read(); // fails if there is text after the object
            return null;
        }
        catch (JsonException e)
        {
            return ((e.LineNumber ?? 0) + 1, e.Message.Contains(InvalidLiteral, StringComparison.Ordinal)
                ? "A value is not valid JSON. Put text in double quotation marks."
                : e.Message.Split(" LineNumber: ")[0]);
        }
    }

    /// <summary>Reads the value at the reader's position. Stops at the first key that has a second value, and returns its path.</summary>
    private static string? FindRepeatedKey(ref Utf8JsonReader reader, string path, HashSet<string> seen)
    {
        if (reader.TokenType is not (JsonTokenType.StartObject or JsonTokenType.StartArray))
        {
            return seen.Add(path) ? null : path.TrimStart(':');
        }

        for (var index = 0; reader.Read() && reader.TokenType is not (JsonTokenType.EndObject or JsonTokenType.EndArray); index++)
        {
            var key = $"{index}";
            if (reader.TokenType == JsonTokenType.PropertyName)
            {
                key = reader.GetString();
                reader.Read();
            }

            if (FindRepeatedKey(ref reader, $"{path}:{key}", seen) is { } repeated)
            {
                return repeated;
            }
        }

        return null;
    }
}

/// <summary>A file of the configuration has a syntax error. The message names the file and the line.</summary>
internal sealed class ConfigurationFileException(string message) : FormatException(message);
