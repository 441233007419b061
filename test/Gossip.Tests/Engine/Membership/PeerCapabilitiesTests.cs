using Gossip.Engine;
using Xunit;

namespace Gossip.Tests.Engine.Membership;

public sealed class PeerCapabilitiesTests
{
    /// <summary>The minor version of each release, and the features that it announces. The first row is a peer that has announced nothing.</summary>
    public static TheoryData<int, ulong> Releases =>
        new() { { 0, 0 }, { 1, 0x3 }, { 2, 0x1F }, { 3, 0x3F }, { 4, 0x7F }, { 5, 0xFF }, { 6, 0x3FF }, { 10, 0x7FF } };

    [Theory]
    [MemberData(nameof(Releases))]
    public void Features_of_a_release_give_its_abilities(int minor, ulong features)
    {
        var peer = new PeerCapabilities((NodeFeatures)features);

        Assert.Equal(minor >= 1, peer.TakesKeyChanges);
        Assert.Equal(minor >= 2, peer.UsesLanes);
        Assert.Equal(minor >= 2, peer.UsesStore);
        Assert.Equal(minor >= 2, peer.ReadsInterestChanges);
        Assert.Equal(minor >= 3, peer.UsesLargeStore);
        Assert.Equal(minor >= 3, peer.ReadsAgreementBatches);
        Assert.Equal(minor >= 4, peer.AnswersOnBypass);
        Assert.Equal(minor == 4, peer.ExpectsSingleForm);
        Assert.Equal(minor >= 5, peer.ReadsBothForms);
        Assert.Equal(minor >= 5, peer.UsesSiloNotices);
        Assert.Equal(minor < 6, peer.ReadsOnlyWholeLayout);
        Assert.Equal(minor >= 6, peer.AnswersOnLifelines);
        Assert.Equal(minor >= 6, peer.UsesDeathNotices);
        Assert.Equal(minor >= 6, peer.AnswersTrialsEverywhere);
        Assert.Equal(minor >= 6, peer.TakesLargeContexts);
        Assert.Equal(minor >= 10, peer.UsesAgreementBypass);
    }

    [Fact]
    public void Features_of_later_versions_change_nothing() => Assert.Equal(PeerCapabilities.Current, new PeerCapabilities((NodeFeatures)ulong.MaxValue));

    [Fact]
    public void Poll_without_features_takes_no_ability_away() => Assert.Equal(PeerCapabilities.Current, PeerCapabilities.Current.With(NodeFeatures.None));
}
