using System.Security.Cryptography;
using System.Text;

namespace Gossip.AspNetCore;

/// <summary>The dashboard's HTML page, a single file with no external resources.</summary>
internal static class DashboardPage
{
    private static readonly string Text = Read();

    public static ReadOnlyMemory<byte> Content { get; } = Encoding.UTF8.GetBytes(Text);

    /// <summary>The Content Security Policy. It allows only the page's own inline script and style, identified by their hashes.</summary>
    public static string Policy { get; } =
        $"default-src 'none'; script-src '{HashOf("script")}'; style-src '{HashOf("style")}'; connect-src 'self'; img-src data:; base-uri 'none'; "
            + "form-action 'none'; frame-ancestors 'none'";

    private static string HashOf(string element)
    {
        var start = Text.IndexOf($"<{element}>", StringComparison.Ordinal) + element.Length + 2;
        var end = Text.IndexOf($"</{element}>", start, StringComparison.Ordinal);
        return $"sha256-{Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(Text[start..end])))}";
    }

    private static string Read()
    {
        using var stream = typeof(DashboardPage).Assembly.GetManifestResourceStream("dashboard.html")!;
        using var reader = new StreamReader(stream);
        return reader.ReadToEnd().ReplaceLineEndings("\n"); // browsers normalize line endings before they compute the hashes
    }
}
