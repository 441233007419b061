using Gossip.Node;
using Xunit;

namespace Gossip.Tests.Node.Registers;

public sealed class VolatileMountsTests
{
    private const string Layer = "the container's writable layer";
    private const string EmptyDir = "an emptyDir volume";
    private const string InMemory = "a file system in memory";
    private const string Mounts = """
        701 600 0:52 / / rw,relatime master:1 - overlay overlay rw,lowerdir=/l,upperdir=/u,workdir=/w
        703 702 8:16 / /data/kept rw,relatime shared:2 master:3 - ext4 /dev/sdb rw
        702 701 8:1 /var/lib/kubelet/pods/1f/volumes/kubernetes.io~empty-dir/data /data rw,relatime - ext4 /dev/sda1 rw
        704 701 8:1 /pods/1f/volumes/kubernetes.io~empty-dir/data/part /sub rw - xfs /dev/sda1 rw
        705 701 0:60 / /my\040-\040data rw - tmpfs tmpfs rw,size=65536k
        706 701 0:61 / /a\134040 rw - ramfs none rw
        707 701 0:62 / /twice rw - tmpfs tmpfs rw
        708 707 8:1 /var/lib/docker/volumes/app/_data /twice rw - ext4 /dev/sda1 rw
        709 701 0:30 /srv /host rw - overlay overlay rw
        710 701 8:1 /a /covered/disk rw - ext4 /dev/sda1 rw
        711 701 0:63 / /covered rw - tmpfs tmpfs rw
        712 701 0:64 / /lasting/memory rw - tmpfs tmpfs rw
        713 701 8:1 /b /lasting rw - ext4 /dev/sda1 rw
        """;

    [Theory]
    [InlineData("/database", Layer)]
    [InlineData("/data", EmptyDir)]
    [InlineData("/data/gossip/", EmptyDir)]
    [InlineData("/data/kept/gossip", null)]
    [InlineData("/sub/gossip", EmptyDir)]
    [InlineData("/my - data/gossip", InMemory)]
    [InlineData(@"/a\040", InMemory)]
    [InlineData("/twice", null)]
    [InlineData("/host", null)]
    [InlineData("/covered/disk/gossip", InMemory)]
    [InlineData("/lasting/memory/gossip", null)]
    public void Visible_mount_decides(string directory, string? expected) =>
        Assert.Equal(expected, VolatileMounts.Describe(Mounts, directory, isInContainer: true));

    [Theory]
    [InlineData("/database", null)]
    [InlineData("/my - data/gossip", InMemory)]
    public void Outside_a_container_only_memory_does_not_last(string directory, string? expected) =>
        Assert.Equal(expected, VolatileMounts.Describe(Mounts, directory, isInContainer: false));

    [Theory]
    [InlineData("/docker/btrfs/subvolumes/1f", "btrfs /dev/sda1 rw", true, Layer)]
    [InlineData("/", "zfs pool/docker/1f rw", true, Layer)]
    [InlineData("/", "overlay overlay rw,upperdir=/var/lib/containerd/io.containerd.snapshotter.v1.overlayfs/2/fs", false, Layer)]
    [InlineData("/root", "btrfs /dev/sda1 rw", false, null)]
    [InlineData("/", "ext4 /dev/vda rw", true, null)]
    public void Root_of_a_container_does_not_last_whatever_its_type(string root, string source, bool isInContainer, string? expected) =>
        Assert.Equal(expected, VolatileMounts.Describe($"1 1 0:1 {root} / rw - {source}", "/data", isInContainer));

    [Theory]
    [InlineData("")]
    [InlineData("1 2 - tmpfs")]
    [InlineData("1 2 0:1 / / rw")]
    [InlineData("1 2 0:1 / / rw - ")]
    public void Malformed_line_is_ignored(string line) => Assert.Null(VolatileMounts.Describe(line, "/data", isInContainer: true));
}
