namespace Gossip.Containers;

/// <summary>
/// The environment variables in which Orleans.Gossip.Testcontainers describes a container to the program in it. An image can have an earlier release,
/// so no name may change. The variables are outside the section <c>Gossip</c>, where an older silo would warn of them.
/// </summary>
internal static class TestVariables
{
    public const char Separator = ';';

    /// <summary>The options that the test wants undone, wherever the program has set them. A program ignores the names that it does not know.</summary>
    public const string Undo = "GOSSIP_TEST_UNDO";

    /// <summary>A silo's published ports.</summary>
    public const string Ports = "GOSSIP_TEST_PORTS";

    /// <summary>The paths at which the container has volumes or folders of the test.</summary>
    public const string Mounts = "GOSSIP_TEST_MOUNTS";

    /// <summary>The number of containers that can create the first table. Only the first silos get it.</summary>
    public const string Nodes = "GOSSIP_TEST_NODES";

    /// <summary>As <see cref="Nodes"/>, but also if the test or the program sets <c>InitialNodes</c>, or another provider has the membership.</summary>
    public const string FirstSilos = "GOSSIP_TEST_FIRST_SILOS";

    /// <summary>The time after which silos vote against a silo that gossip has declared dead, even if it is only paused.</summary>
    public const string PauseLimit = "GOSSIP_TEST_PAUSE_LIMIT";

    public const string DataDirectory = "Gossip__Table__DataDirectory";

    /// <summary>Gets the values of one of these variables. There are none outside a test's container.</summary>
    public static string[] Read(string name) => Environment.GetEnvironmentVariable(name)?.Split(Separator, StringSplitOptions.RemoveEmptyEntries) ?? [];
}
