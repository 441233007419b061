using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json;

namespace Gossip.Bench.Tables;

/// <summary>Calls etcd through its JSON gateway, over persistent connections.</summary>
internal sealed class EtcdClient : IDisposable
{
    private const int MaxConnections = 2048;

    // All bodies are written with JsonSerializerOptions.Default: HttpClient would write "TTL" as "ttl", which etcd ignores.
    private readonly HttpClient _http = new(new SocketsHttpHandler { MaxConnectionsPerServer = MaxConnections });

    public static string Encode(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Only agents are trimmed, and they never call the peer.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Only agents are compiled ahead of time, and they never call the peer.")]
    public async Task<JsonElement> PostAsync(int port, string path, object body, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(timeout);
        using var response = await _http.PostAsJsonAsync($"http://127.0.0.1:{port}/v3/{path}", body, JsonSerializerOptions.Default, limit.Token);
        using var document = await JsonDocument.ParseAsync(await response.Content.ReadAsStreamAsync(limit.Token), cancellationToken: limit.Token);
        return document.RootElement.Clone();
    }

    /// <summary>Makes a call whose answers arrive one after the other, each in a line.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Only agents are trimmed, and they never call the peer.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Only agents are compiled ahead of time, and they never call the peer.")]
    public async Task<Stream> StreamAsync(int port, string path, object body, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://127.0.0.1:{port}/v3/{path}") { Content = JsonContent.Create(body, options: JsonSerializerOptions.Default) };
        var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
        return await response.Content.ReadAsStreamAsync(cancellationToken);
    }

    /// <summary>Writes keys if a revision was the last to change a guard key. Otherwise returns the revision that did.</summary>
    public async Task<(bool Done, long Revision)> SwapAsync(
        int port, string guard, long revision, IEnumerable<(string Key, string Value)> puts, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var root = await PostAsync(
            port,
            "kv/txn",
            new
            {
                compare = new[] { new { key = Encode(guard), target = "MOD", mod_revision = $"{revision}", result = "EQUAL" } },
                success = puts.Select(put => new { request_put = new { key = Encode(put.Key), value = Encode(put.Value) } }).ToArray(),
                failure = new[] { new { request_range = new { key = Encode(guard) } } },
            },
            timeout,
            cancellationToken);
        if (root.TryGetProperty("succeeded", out var succeeded) && succeeded.GetBoolean())
        {
            return (true, Number(root.GetProperty("header").GetProperty("revision")));
        }

        return (false, root.TryGetProperty("responses", out var responses) ? RevisionOf(responses[0].GetProperty("response_range")) : revision);
    }

    public static long RevisionOf(JsonElement range) => range.TryGetProperty("kvs", out var kvs) ? Number(kvs[0].GetProperty("mod_revision")) : 0;

    public void Dispose() => _http.Dispose();

    /// <summary>Parses a number. The gateway's JSON has large numbers as text.</summary>
    private static long Number(JsonElement element) => long.Parse(element.GetString()!, System.Globalization.CultureInfo.InvariantCulture);
}
