using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Containers;

namespace Gossip.Testcontainers;

/// <summary>
/// A token that follows another one, except while the engine creates something. Podman finishes a creation whose request was cancelled, which would be too
/// late for its removal. The pull before the creation stays cancellable.
/// </summary>
internal sealed class CreationToken : IDisposable
{
    private readonly CancellationTokenSource _source = new();
    private readonly CancellationToken _outer;
    private CancellationTokenRegistration _link;

    public CreationToken(CancellationToken cancellationToken)
    {
        _outer = cancellationToken;
        End();
    }

    public CancellationToken Token => _source.Token;

    /// <summary>Builds a container whose first start must use <see cref="Token"/>. Testcontainers calls a modifier between the pull and the creation.</summary>
    public IContainer Build(ContainerBuilder builder)
    {
        var container = builder.WithCreateParameterModifier(_ => Begin()).Build();
        container.Created += (_, _) => End();
        return container;
    }

    public void Begin() => _link.Dispose();

    public void Dispose()
    {
        _link.Dispose();
        _source.Dispose();
    }

    private void End() => _link = _outer.Register(Cancel);

    private void Cancel()
    {
        try
        {
            _source.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // A later start has created the container, and has its own token.
        }
    }
}
