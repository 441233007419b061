namespace Gossip;

/// <summary>The state of a silo in Orleans' membership. For the Orleans provider, and not for applications.</summary>
internal enum MessageHostState
{
    /// <summary>The silo is not active yet.</summary>
    Joining = 0,

    /// <summary>The silo runs grains.</summary>
    Active = 1,

    /// <summary>The silo is shutting down.</summary>
    Stopping = 2,

    /// <summary>The silo has stopped, or was declared dead.</summary>
    Dead = 3,
}
