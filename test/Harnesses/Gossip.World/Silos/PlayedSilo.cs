using Gossip.Tests.Messaging;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.World;

/// <summary>
/// A node whose host does what the Orleans provider does in a silo or a client. Orleans itself needs real clocks, so the scenario plays its part.
/// </summary>
internal sealed class PlayedSilo : IMessageHost
{
    public const string Tag = "web";

    private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _isClosed;

    public PlayedSilo(NodeWorld world, int machine, bool isClient, IEnumerable<int> seeds, MessagingOptions? limits = null) =>
        (IsClient, Process) = (isClient, new NodeProcess(
            world,
            machine,
            disk: null,
            options =>
            {
                options.Client = isClient;
                options.Messaging = limits ?? options.Messaging;
                options.MessageTypes.AddCodec(new StandInForOrleans());
                seeds.ToList().ForEach(seed => options.Seeds.Add($"{world.Network.AddressOf(seed)}"));
                options.EncryptionKeys.Add(new string('7', 64));
                if (!isClient)
                {
                    options.Tags.Add(Tag);
                    (options.Metadata["orleans.silo"], options.Metadata[IMessageHost.PausedKey]) = ($"n{machine}", "starting");
                }
            },
            services => services.AddSingleton<IMessageHost>(this)));

    public NodeProcess Process { get; }

    public GossipNode Node => Process.Node;

    public bool IsClient { get; }

    /// <summary>Its row in Orleans' table.</summary>
    public MessageHostState State { get; set; }

    /// <summary>Whether it is active, and has not been asked to stop. A crashed silo is active until Orleans declares it dead.</summary>
    public bool IsServing => State == MessageHostState.Active && !IsAskedToStop;

    public bool IsAskedToStop { get; set; }

    public TimeSpan? DefaultTimeout => TimeSpan.FromSeconds(29);

    public void Open() => _opened.SetResult();

    public void Close() => _isClosed = true;

    public KeyValuePair<string, string>? CaptureContext() => null;

    public async ValueTask<MessagePayload?> RunAsync(MessageContext context, MessageNext handler, CancellationToken cancellationToken)
    {
        await _opened.Task.WaitAsync(cancellationToken);
        return _isClosed ? null : await handler(context, cancellationToken);
    }

    public override string ToString() => $"{Process}";
}
