namespace Gossip.Paxos;

/// <summary>The epoch (a list of voters) to which a <see cref="RegisterClient"/> sends its requests.</summary>
internal sealed class ClientEpoch
{
    public RegisterId Register { get; private set; }

    /// <summary>The voters. Null until the node knows a register.</summary>
    public Configuration? Configuration { get; private set; }

    /// <summary>Switches to an epoch. Returns false if it is not a later one, and belongs to no other register.</summary>
    public bool TryEnter(RegisterId register, Configuration configuration)
    {
        if (Configuration is not null && !IsNewEpoch(register))
        {
            return false;
        }

        Register = register;
        Configuration = configuration;
        return true;
    }

    private bool IsNewEpoch(RegisterId register)
    {
        if (register.Id == Register.Id)
        {
            return register.Epoch > Register.Epoch;
        }

        // A register is never created twice, so a client that knows one does not return to a bootstrap.
        var returnsToBootstrap = register.Epoch == 0 && Register.Epoch > 0;
        return !returnsToBootstrap;
    }
}
