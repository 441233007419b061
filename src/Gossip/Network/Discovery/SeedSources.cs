using System.Diagnostics.CodeAnalysis;
using Gossip.Primitives;
using Gossip.Transport;
using Microsoft.Extensions.Logging;

namespace Gossip.Discovery;

/// <summary>
/// Queries all seed providers of a node. Providers can be user code, so a provider that throws or hangs must not affect the node or the other providers.
/// </summary>
[SuppressMessage("Reliability", "CA1001", Justification = "The semaphore never creates its wait handle.")]
internal sealed class SeedSources(IEnumerable<ISeedProvider> providers, TimeProvider time, ILogger logger)
{
    /// <summary>The longest time that a caller, such as node startup, waits for the providers' answers.</summary>
    public static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The time after which a call to a provider is cancelled. Calls to one provider never overlap, so without this limit a call that hangs on a dead
    /// connection would block all later calls.
    /// </summary>
    public static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The maximum number of seeds from one provider that are tried at a time. A longer list is tried in successive batches rather than truncated, because all
    /// the seeds at its start may be dead.
    /// </summary>
    public const int MaxSeeds = 1024;

    /// <summary>The largest number of malformed seeds of one provider that are logged individually. A path to the wrong file could produce thousands.</summary>
    public const int MaxLoggedMalformedSeeds = 8;

    private readonly SemaphoreSlim _queryGate = new(1, 1);
    private readonly Source[] _sources = [.. providers.Select(provider => new Source(provider))];

    public bool IsEmpty => _sources.Length == 0;

    /// <summary>The seeds that were not in the latest batch, because their list is too long to try at once.</summary>
    public IEnumerable<string> DeferredSeeds => _sources.SelectMany(static source => source.DeferredSeeds);

    /// <summary>The names of the providers that fail, and have given no seeds before.</summary>
    public IEnumerable<string> Unanswered =>
        _sources.Where(static source => source is { Problem: not null, Seeds: [] }).Select(static source => $"of {source.Name}");

    /// <summary>Creates the sources of a node.</summary>
    /// <param name="file">The path of a file with seeds; null for none.</param>
    /// <param name="providers">The user's providers.</param>
    /// <param name="time">The clock of the node.</param>
    /// <param name="logger">The logger for failed providers and malformed seeds.</param>
    public static SeedSources Create(string? file, IEnumerable<ISeedProvider> providers, TimeProvider time, ILogger logger) =>
        new(file is null ? providers : [new FileSeeds(file), .. providers], time, logger);

    /// <summary>Asks all providers at the same time.</summary>
    /// <returns>The well-formed seeds to try next. For a provider that does not answer, its previous answer is used.</returns>
    public Task<IReadOnlyList<string>> QueryAsync(CancellationToken cancellationToken) => QueryAsync(mustBeWhole: false, cancellationToken);

    /// <summary>With <paramref name="mustBeWhole"/>, throws a <see cref="LookupException"/> unless each provider's answer is new and used in full.</summary>
    public async Task<IReadOnlyList<string>> QueryAsync(bool mustBeWhole, CancellationToken cancellationToken)
    {
        if (IsEmpty)
        {
            return [];
        }

        await _queryGate.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await Task.WhenAll(_sources.Select(source => QueryAsync(source, cancellationToken))).ConfigureAwait(false);
            if (mustBeWhole && Array.Find(_sources, static source => source.Problem is not null || !source.IsWhole) is { } failed)
            {
                throw new LookupException($"{failed.Name} failed: {failed.Problem?.TrimEnd('.') ?? "it returned no seeds, malformed seeds, or too many"}");
            }

            return [.. _sources.SelectMany(static source => source.NextBatch()).Distinct(StringComparer.Ordinal)];
        }
        finally
        {
            _queryGate.Release();
        }
    }

    private async Task QueryAsync(Source source, CancellationToken cancellationToken)
    {
        string problem;
        try
        {
            // A call that is still running is awaited again instead of starting a second one.
            source.Pending ??= Task.Run(() => GetAsync(source.Provider, cancellationToken), cancellationToken);
            var answer = await source.Pending.WaitAsync(WaitTimeout, time, cancellationToken).ConfigureAwait(false);
            source.Pending = null;
            ApplyAnswer(source, answer ?? []);
            return;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            throw;
        }
        catch (TimeoutException) when (source.Pending is { IsCompleted: false } or { IsCompletedSuccessfully: true })
        {
            problem = $"it did not answer within {WaitTimeout}";
        }
        catch (Exception e)
        {
            source.Pending = null;
            problem = UntrustedText.Clean(e.Message);
        }

        if (problem != source.Problem)
        {
            source.Problem = problem;
            DiscoveryLog.SeedProviderFailed(logger, source.Name, problem, source.Seeds.Length);
        }
    }

    private async Task<IReadOnlyList<string>> GetAsync(ISeedProvider provider, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(CallTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        return await provider.GetSeedsAsync(linked.Token).ConfigureAwait(false);
    }

    private void ApplyAnswer(Source source, IReadOnlyList<string> answer)
    {
        if (source.Problem is not null)
        {
            source.Problem = null;
            DiscoveryLog.SeedProviderRecovered(logger, source.Name, answer.Count);
        }

        if (source.LastAnswer.SequenceEqual(answer, StringComparer.Ordinal))
        {
            return; // the same answer: its malformed seeds are already logged
        }

        source.LastAnswer = [.. answer];
        Dictionary<string, string> seeds = new(StringComparer.Ordinal); // by their normalized text
        var malformedCount = 0;
        foreach (var (index, seed) in answer.Index())
        {
            if (GossipAddressParser.TryParse(seed, AddressPurpose.Dial, out var address, out var problem))
            {
                seeds.TryAdd(address.ToString(), seed!.Trim());
                continue;
            }

            malformedCount++;
            if (malformedCount <= MaxLoggedMalformedSeeds)
            {
                var place = answer is SeedLines lines ? $"line {lines.LineOf(index)} of {source.Name}" : source.Name;
                DiscoveryLog.SeedRefused(logger, place, GossipAddressParser.FormatError(seed, problem));
            }
        }

        if (malformedCount > MaxLoggedMalformedSeeds)
        {
            DiscoveryLog.SeedsRefused(logger, source.Name, malformedCount);
        }

        if (seeds.Count > MaxSeeds)
        {
            DiscoveryLog.TooManySeeds(logger, source.Name, seeds.Count, MaxSeeds);
        }

        source.Seeds = [.. seeds.Values];
        source.HasMalformed = malformedCount > 0;
    }

    private sealed class Source(ISeedProvider provider)
    {
        private int _next;

        public ISeedProvider Provider => provider;

        public string? Name { get; } = provider.ToString();

        public Task<IReadOnlyList<string>>? Pending { get; set; }

        public string[] LastAnswer { get; set; } = [];

        public string[] Seeds { get; set; } = [];

        public string? Problem { get; set; }

        public bool HasMalformed { get; set; }

        public bool IsWhole => !HasMalformed && Seeds.Length <= MaxSeeds && !IsUnexpectedlyEmpty;

        /// <summary>Whether a provider that the user added gave no seeds. The host adds its own provider even if no seeds are configured.</summary>
        private bool IsUnexpectedlyEmpty => Seeds.Length == 0 && provider is not ConfigurationSeeds { IsAddedByHost: true };

        /// <summary>The seeds that the last call to <see cref="NextBatch"/> left out, because the list is longer than <see cref="MaxSeeds"/>.</summary>
        public IEnumerable<string> DeferredSeeds =>
            Seeds.Length <= MaxSeeds ? [] : Seeds.Skip(_next % Seeds.Length).Concat(Seeds).Take(Seeds.Length - MaxSeeds);

        /// <summary>Gets all seeds, or the next <see cref="MaxSeeds"/> of a longer list.</summary>
        public IEnumerable<string> NextBatch()
        {
            if (Seeds.Length <= MaxSeeds)
            {
                return Seeds;
            }

            var first = _next % Seeds.Length;
            _next = first + MaxSeeds;
            return Seeds.Skip(first).Concat(Seeds).Take(MaxSeeds);
        }
    }
}
