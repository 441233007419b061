using System.Net.Sockets;
using System.Runtime.InteropServices;
using Xunit;

namespace Gossip.Tests;

/// <summary>Root can give a socket away, which spares a test a second process.</summary>
internal static class OtherUser
{
    public const uint Id = 65534;

    public static Socket Open(SocketType type)
    {
        Skipping.Unless(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "Only root on Linux can open a socket for another user.");
        var socket = new Socket(AddressFamily.InterNetwork, type, ProtocolType.Unspecified);
        Assert.Equal(0, ChangeOwner((int)socket.Handle, Id, Id));
        return socket;
    }

    [DllImport("libc", EntryPoint = "fchown")]
    private static extern int ChangeOwner(int descriptor, uint user, uint group);
}
