using System.Runtime.CompilerServices;
using System.Security.Claims;
using Gossip;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.SignalR;

namespace WebFarm;

/// <summary>An ordinary web application with a sign-in, a session and a chat. Four lines make it one of several.</summary>
internal static class Instance
{
    public const string Argument = "--instance";

    public static async Task RunAsync(string[] args)
    {
        var builder = WebApplication.CreateSlimBuilder(args);
        builder.Services.AddDataProtection().SetApplicationName("chat").PersistKeysToGossip();
        builder.Services.AddGossipCache();
        builder.Services.AddSignalR().AddGossip();
        builder.Services.AddGossipServiceDiscovery();

        builder.Services.AddSession().AddAuthorization().AddAuthentication().AddCookie();
        await using var app = builder.Build();
        app.UseSession();
        app.MapGet("/", static () => Results.Stream(typeof(Instance).Assembly.GetManifestResourceStream("chat.html")!, "text/html"));
        app.MapPost("/sign-in", SignInAsync);
        app.MapPost("/visit", VisitAsync);
        app.MapHub<ChatHub>("/chat");

        await app.StartAsync();
        await Task.WhenAny(Task.Run(Console.In.ReadToEnd), app.WaitForShutdownAsync()); // the input ends with the farm
        await app.StopAsync();
    }

    /// <summary>A real application checks a password here.</summary>
    private static Task SignInAsync(HttpContext context, string name) => context.SignInAsync(
        new ClaimsPrincipal(new ClaimsIdentity([new Claim(ClaimTypes.NameIdentifier, name)], CookieAuthenticationDefaults.AuthenticationScheme)));

    private static async Task<Visit> VisitAsync(HttpContext context, IGossipMembers members)
    {
        await context.Session.LoadAsync(context.RequestAborted);
        var count = (context.Session.GetInt32("visits") ?? 0) + 1;
        context.Session.SetInt32("visits", count);
        await context.Session.CommitAsync(context.RequestAborted);
        return new Visit(context.User.FindFirstValue(ClaimTypes.NameIdentifier), count, members.View.Local.Name);
    }

    private sealed record Visit(string? User, int Count, string Instance);
}

[Authorize]
internal sealed class ChatHub(IGossipMembers members, IHubPresence<ChatHub> presence) : Hub
{
    private const string Room = "lobby";

    public override async Task OnConnectedAsync()
    {
        await Groups.AddToGroupAsync(Context.ConnectionId, Room);
        await Clients.Caller.SendAsync("welcome", members.View.Local.Name);
    }

    public Task Say(string text) => Clients.Group(Room).SendAsync("said", Context.UserIdentifier, text);

    /// <summary>Streams the names of those in the room, again after each change.</summary>
    public async IAsyncEnumerable<string> Online([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var _ in presence.WatchAsync(group: Room, cancellationToken: cancellationToken))
        {
            yield return string.Join(", ", presence.List(group: Room).Select(static connection => connection.User).Distinct().Order());
        }
    }
}
