using System.Runtime.ExceptionServices;
using System.Xml.Linq;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Microsoft.Extensions.Logging;

namespace Gossip.DataProtection;

/// <summary>Writes to the store, and reads from a copy that outlasts the voters. ASP.NET Core's interface is synchronous, so calls block.</summary>
internal sealed class StoreRepository : IDeletableXmlRepository, IDisposable
{
    /// <summary>The longest wait for the voters by a caller that can do without them.</summary>
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly StoredKeys _stored;
    private readonly KeyRingTransfer _exchange;
    private readonly IDisposable _offer;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private KeyRingSnapshot _copy = KeyRingSnapshot.Empty;
    private Exception? _failure;
    private Task? _load;

    public StoreRepository(StoredKeys stored, GossipNode node, ILogger logger)
    {
        _stored = stored;
        _exchange = new KeyRingTransfer(node, stored.Prefix);
        _time = node.Time;
        _logger = logger;
        _offer = _exchange.Offer(() => Copy);
    }

    public PreviousKeyRepository? Former { get; set; }

    public string LockName => _stored.Prefix + "create";

    /// <summary>The same object until the ring changes.</summary>
    public KeyRingSnapshot Copy => Volatile.Read(ref _copy);

    /// <summary>The reason why the latest read of the store failed or is late.</summary>
    public Exception? Failure => Volatile.Read(ref _failure);

    public IReadOnlyCollection<XElement> GetAllElements()
    {
        Load();
        return [.. Copy.Entries.Values.Select(static text => XElement.Parse(text))];
    }

    public void StoreElement(XElement element, string friendlyName)
    {
        ArgumentNullException.ThrowIfNull(element);
        Load();
        _stored.AddAsync(friendlyName, element.ToString(SaveOptions.DisableFormatting)).GetAwaiter().GetResult();
        Former?.Write(element, friendlyName);
        Refresh();
    }

    public bool DeleteElements(Action<IReadOnlyCollection<IDeletableElement>> chooseElements)
    {
        ArgumentNullException.ThrowIfNull(chooseElements);
        Refresh();
        var elements = Copy.Entries.Select(static entry => new Deletable(entry.Key, XElement.Parse(entry.Value))).ToList();
        chooseElements(elements);
        foreach (var chosen in elements.Where(static each => each.DeletionOrder is not null).OrderBy(static each => each.DeletionOrder))
        {
            _stored.DeleteAsync(chosen.Name).GetAwaiter().GetResult();
        }

        Refresh();
        return true;
    }

    /// <summary>Waits for the first copy. All callers share one attempt.</summary>
    public void Load()
    {
        Task load;
        lock (_gate)
        {
            if (_load is null or { IsFaulted: true } or { IsCanceled: true })
            {
                _load = Task.Run(LoadAsync);
            }

            load = _load;
        }

        load.GetAwaiter().GetResult();
    }

    /// <summary>Reads the store, or throws.</summary>
    public void Refresh()
    {
        Load();
        if (ReadAsync().GetAwaiter().GetResult() is { } error)
        {
            ExceptionDispatchInfo.Throw(error);
        }
    }

    /// <summary>Reads the store, or sets <see cref="Failure"/>. A late read goes on in the background.</summary>
    public async Task TryRefreshAsync()
    {
        if (!await EndsSoonAsync(ReadAsync()).ConfigureAwait(false))
        {
            FailAsLate();
        }
    }

    public void Dispose() => _offer.Dispose();

    private async Task LoadAsync()
    {
        var formerError = Former?.Read();
        var read = ReadAsync();
        bool hasEnded;
        do
        {
            hasEnded = await EndsSoonAsync(read).ConfigureAwait(false);
            if (Copy is { Entries.IsEmpty: true } empty)
            {
                var other = await _exchange.FetchAsync().ConfigureAwait(false)
                    ?? (Former is { Entries.IsEmpty: false } former ? new KeyRingSnapshot(Mark: null, former.Entries) : empty);
                Interlocked.CompareExchange(ref _copy, other, empty);
            }
        }
        while (!hasEnded && Copy.Entries.IsEmpty);

        if (!read.IsCompleted)
        {
            FailAsLate();
        }
        else if (Copy.Entries.IsEmpty && (await read.ConfigureAwait(false) ?? formerError) is { } error)
        {
            ExceptionDispatchInfo.Throw(error); // an empty ring would get a new key, and sign all users out
        }
    }

    private async Task<Exception?> ReadAsync()
    {
        try
        {
            KeyRingSnapshot held, read;
            do
            {
                held = Copy;
                read = await _stored.SynchronizeAsync(held, Former).ConfigureAwait(false);
            }
            while (!TryReplaceCopy(held, read));

            Volatile.Write(ref _failure, null);
            return null;
        }
        catch (Exception e)
        {
            Fail(e);
            return e;
        }
    }

    /// <summary>Returns false if a concurrent read has replaced the copy. An unchanged ring keeps its object, because callers compare references.</summary>
    private bool TryReplaceCopy(KeyRingSnapshot held, KeyRingSnapshot read)
    {
        var next = read.IsSameAs(held) ? held : read;
        return ReferenceEquals(Interlocked.CompareExchange(ref _copy, next, held), held);
    }

    private async Task<bool> EndsSoonAsync(Task read)
    {
        await read.WaitAsync(ReadTimeout, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return read.IsCompleted;
    }

    private void FailAsLate() => Fail(Failure ?? new TimeoutException("The store's voters have not responded yet."));

    private void Fail(Exception error)
    {
        if (Interlocked.Exchange(ref _failure, error) is null && error is not (GossipStoppedException or GossipStateException))
        {
            KeyLog.ReadFailed(_logger, error);
        }
    }

    private sealed record Deletable(string Name, XElement Element) : IDeletableElement
    {
        public int? DeletionOrder { get; set; }
    }
}
