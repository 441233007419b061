// Rotates the encryption key of a running cluster in three steps: add the new key, use it, and remove the old one. If a member lacks the
// new key, an error names that member before anything changes. The second part (MutualTls.cs) shows nodes that authenticate each other with
// certificates.
//
//   dotnet run --project samples/Secure

using System.Security.Cryptography;
using Gossip;
using Samples;

var checklist = new Checklist();
using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(40));
var token = deadline.Token;

// In production, a key comes from a secret store, not from the program.
var first = GossipKeys.Generate();
var cipher = ChaCha20Poly1305.IsSupported ? GossipCipher.ChaCha20Poly1305 : GossipCipher.Aes256Gcm; // Windows 10 has only AES
var second = GossipKeys.Generate(cipher);
while (GossipKeys.Describe(second).Id == GossipKeys.Describe(first).Id)
{
    second = GossipKeys.Generate(cipher); // ids are short, and a node cannot have two keys with the same id
}

await using var shop = await StartAsync(null, first);
var seed = shop.View.Local.Address.ToString();
await using var stock = await StartAsync(seed, first);
await using var till = await StartAsync(seed, first);
GossipNode[] nodes = [shop, stock, till];
var views = await Task.WhenAll(nodes.Select(node => node.WaitForMembersAsync(nodes.Length)));
checklist.Check("encrypted", views.All(view => view.Present.Count() == nodes.Length), $"three nodes with one key: {shop.Keys}");

await using (var stranger = await StartAsync(null, GossipKeys.Generate()))
{
    var refused = (await stranger.JoinAsync([seed], token))[0];
    checklist.Check("wrong key", refused.Failure == JoinFailure.KeyMismatch && shop.View.Present.Count() == nodes.Length, refused.Error?.Message ?? "was accepted");
}

// Orders continue during all changes. An order counts as lost unless both nodes acknowledge it.
var (sent, lost) = (0, 0);
stock.Messages.Handle<Order>(static (_, _, _) => default);
till.Messages.Handle<Order>(static (_, _, _) => default);
using var closing = CancellationTokenSource.CreateLinkedTokenSource(token);
var orders = Task.Run(async () =>
{
    while (!closing.IsCancellationRequested)
    {
        var result = await shop.Messages.SendAsync(Target.All, new Order("a chair"), cancellationToken: token);
        sent++;
        lost += result.Succeeded && result.Targets.Length == 2 ? 0 : 1;
    }
});

// Too early: the other members lack this key, and could not decrypt packets that are encrypted with it.
shop.Keys.Add(second);
try
{
    await shop.Keys.UseEverywhereAsync(second, cancellationToken: token);
    checklist.Check("too early", cameTrue: false, "the key was used although two members lack it");
}
catch (GossipKeyChangeException e)
{
    checklist.Check("too early", e.Members.Count == 2, e.Message);
}

var installed = await shop.Keys.AddEverywhereAsync(second, token);
checklist.Check("install", installed.Succeeded && installed.Members.Count == nodes.Length, Show(installed));
await MoreOrdersAsync();

// Any node can change the keys, so a different node performs this step.
var used = await till.Keys.UseEverywhereAsync(second, cancellationToken: token);
checklist.Check("use", used.Succeeded && used.Members.All(member => member.Keys[0].Cipher == cipher), Show(used));
await MoreOrdersAsync();

var removed = await stock.Keys.RemoveEverywhereAsync(first, cancellationToken: token);
checklist.Check("remove", removed.Succeeded && removed.Members.All(member => member.Keys.Count == 1), Show(removed));
await MoreOrdersAsync();

await closing.CancelAsync();
await orders;
checklist.Check("nothing lost", lost == 0 && sent > 0, $"{sent} orders to two members each, {lost} lost");
checklist.Check("all alive", nodes.All(node => node.View.InState(MemberState.Alive).Count() == nodes.Length), "each node sees the others alive");

// A node that was down during the rotation has only the old key. Its join fails with an error that says how to fix it.
await using (var late = await StartAsync(null, first))
{
    var refused = (await late.JoinAsync([seed], token))[0];
    checklist.Check("too late", refused.Failure == JoinFailure.KeyMismatch, refused.Error?.Message ?? "was accepted with a removed key");
}

await using var back = await StartAsync(seed, second);
checklist.Check("back", (await shop.WaitForMembersAsync(nodes.Length + 1, token)).Find(back.Id) is { IsPresent: true }, $"it joins with the new key: {back.Keys}");

await MutualTls.ShowAsync(checklist, token);
return checklist.Conclude();

async Task MoreOrdersAsync()
{
    var until = Volatile.Read(ref sent) + 20;
    await Checklist.WhenAsync(() => Volatile.Read(ref sent) >= until || orders.IsCompleted);
}

static string Show(KeyChangeResult result) =>
    string.Join("; ", result.Members.Select(member => $"{member.Member.Id.Prefix} has {string.Join(", ", member.Keys.Select(key => key.Id + (key.IsPrimary ? "*" : "")))}"));

static Task<GossipNode> StartAsync(string? seed, string key)
{
    var options = new GossipOptions { ClusterName = "secure", BindAddress = "127.0.0.1:0", Profile = GossipProfile.Local };
    options.EncryptionKeys.Add(key);
    options.AllowedNetworks.Add("127.0.0.0/8");
    if (seed is not null)
    {
        options.Seeds.Add(seed);
    }

    return GossipNode.StartAsync(options);
}

internal sealed record Order(string Item);
