using System.Globalization;
using System.Reflection;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Dashboard;
using Orleans.Serialization.Invocation;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Each filter gets a request and the same call to a grain, which is the control. The silo also has Orleans' dashboard.</summary>
[Real]
public sealed class FilterOracleTests(FilterOracleTests.Silo silo) : IClassFixture<FilterOracleTests.Silo>
{
    private static readonly AsyncLocal<string?> Tenant = new();

    private static readonly Dictionary<string, Case> Cases = new(StringComparer.Ordinal)
    {
        ["replaces the claimed user"] = new("user", "guest, 1 runs", static async call =>
        {
            RequestContext.Set("user", "guest");
            await call.Invoke();
        }),
        ["sets an ambient value"] = new("tenant", "acme, 1 runs", static async call =>
        {
            Tenant.Value = "acme";
            await call.Invoke();
        }),
        ["sets the culture"] = new("culture", "1;5, 1 runs", static async call =>
        {
            CultureInfo.CurrentCulture = new("") { NumberFormat = { NumberDecimalSeparator = ";" } };
            await call.Invoke();
        }),
        ["replaces the argument"] = new("tea", "coffee, 1 runs", static call =>
        {
            call.Request.SetArgument(0, new DeskQuestion("coffee"));
            return call.Invoke();
        }),
        ["changes the result"] = new("tea", "green tea, 1 runs", static async call =>
        {
            await call.Invoke();
            call.Result = $"green {call.Result}";
        }),
        ["answers itself"] = new("tea", "cached, 0 runs", static call =>
        {
            call.Result = "cached";
            return Task.CompletedTask;
        }),
        ["forgets to invoke"] = new("tea", "failed, 0 runs", static _ => Task.CompletedTask),
        ["turns the exception into a result"] = new("throw", "no tea, 1 runs", static async call =>
            call.Result = (await Record.ExceptionAsync(call.Invoke))?.Message),
        ["swallows the exception"] = new("throw", "failed, 1 runs", static call => Record.ExceptionAsync(call.Invoke).AsTask()),
        ["sets an exception"] = new("tea", "failed, 1 runs", static async call =>
        {
            await call.Invoke();
            call.Response = Response.FromException(new UnauthorizedAccessException());
        }),
        ["tries again"] = new("throw", "failed, 2 runs", static async call =>
        {
            await Record.ExceptionAsync(call.Invoke);
            await call.Invoke();
        }),
        ["waits for the end"] = new("slow", "ended: 1, 1 runs", static async call =>
        {
            await call.Invoke();
            call.Result = $"ended: {_ended}";
        }),
        ["reads an attribute"] = new("tea", "failed, 0 runs", static call =>
            call.ImplementationMethod.GetCustomAttribute<AdminOnlyAttribute>() is null ? call.Invoke() : throw new UnauthorizedAccessException()),
        ["reads the target"] = new("tea", "0 True True True True, 0 runs", static call =>
        {
            var target = call.TargetContext;
            var isConsistent = target.GrainId == call.TargetId && target.GrainInstance == call.Grain && target.GrainReference.GrainId == call.TargetId;
            var isHere = target.Address.SiloAddress!.Equals(target.ActivationServices.GetRequiredService<ILocalSiloDetails>().SiloAddress);
            call.Result = $"{((Grain)call.Grain).GetPrimaryKeyLong()} {isConsistent} {isHere} {call.SourceId!.Value.IsClient()} {$"{call.Request}".Length > 0}";
            return Task.CompletedTask;
        }),
    };

    private static int _runs;
    private static int _ended;

    public static TheoryData<string> Names => [.. Cases.Keys];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Filter_acts_on_a_handler_as_on_a_grain(string name)
    {
        var (text, expected, filter) = Cases[name];
        silo.Filter = filter;
        RequestContext.Set("user", "admin");

        var ofGrain = await DescribeAsync(() => silo.Host.Get<IGrainFactory>().GetGrain<IDeskGrain>(0).AskAsync(new(text)));
        var ofHandler = await DescribeAsync(() => silo.Messages.RequestAsync<DeskQuestion, string>(Target.Silos(), new(text), null, Token));
        var ofSubscriber = await DescribeAsync(() => silo.Host.Get<IGossipTopics>().RequestAsync<DeskQuestion, string>("desk", new(text), null, Token));

        Assert.Equal([expected, expected, expected], [ofGrain, ofHandler, ofSubscriber]);
    }

    [Fact]
    public async Task Filter_sees_the_attributes_of_a_function_and_of_a_class_behind_an_interface()
    {
        List<string?> methods = [];
        silo.Filter = call =>
        {
            methods.Add(call.ImplementationMethod.IsDefined(typeof(AdminOnlyAttribute)) ? call.ImplementationMethod.DeclaringType!.Name : null);
            return call.Invoke();
        };
        using var function = silo.Messages.Handle<int>([AdminOnly] static (_, _, _) => default);

        (await silo.Messages.SendAsync(Target.Silos(), 7, null, Token)).EnsureHandled();
        (await silo.Messages.SendAsync(Target.Silos(), "tea", null, Token)).EnsureHandled();

        Assert.Equal([true, true], methods.Select(static method => method is not null));
        Assert.Equal(nameof(HiddenHandler), methods[1]);
    }

    [Fact]
    public async Task Message_that_a_filter_answers_itself_does_not_count_as_handled()
    {
        silo.Filter = static call =>
        {
            call.Result = null;
            return Task.CompletedTask;
        };

        var result = await silo.Messages.SendAsync(Target.Silos(), "tea", null, Token);

        Assert.Equal(SendOutcome.Failed, Assert.Single(result.Targets).Outcome);
    }

    [Fact]
    public async Task Failure_that_a_filter_drops_still_reaches_the_sender()
    {
        using var handler = silo.Messages.Handle(301, static (_, _) => throw new InvalidOperationException("no tea"));
        silo.Filter = static async call =>
        {
            await Record.ExceptionAsync(call.Invoke);
            call.Result = null;
        };

        var result = await silo.Messages.SendAsync(Target.Silos(), 301, MessagePayload.Empty, null, Token);
        var reply = await DescribeAsync(() => silo.Messages.RequestAsync<DeskQuestion, string>(Target.Silos(), new("throw"), null, Token));

        Assert.Equal(SendOutcome.Failed, Assert.Single(result.Targets).Outcome);
        Assert.Equal("failed, 1 runs", reply);
    }

    [Fact]
    public async Task Handlers_inside_a_filter_may_send_in_a_long_chain()
    {
        silo.Filter = static call => call.Invoke();
        using var handler = silo.Messages.HandleRequest<long, long>(async (left, _, token) =>
            left == 0 ? 0 : 1 + await silo.Messages.RequestAsync<long, long>(Target.Silos(), left - 1, null, token));

        Assert.Equal(5, await silo.Messages.RequestAsync<long, long>(Target.Silos(), 5, null, Token));
    }

    internal static async Task<string> AnswerAsync(DeskQuestion question)
    {
        _runs++;
        await Task.Delay(question.Text == "slow" ? 50 : 0, CancellationToken.None);
        _ended++;
        return question.Text switch
        {
            "user" => $"{RequestContext.Get("user")}",
            "tenant" => $"{Tenant.Value}",
            "culture" => 1.5.ToString(CultureInfo.CurrentCulture),
            "throw" => throw new InvalidOperationException("no tea"),
            var text => text,
        };
    }

    private static async Task<string> DescribeAsync(Func<Task<string>> ask)
    {
        (_runs, _ended) = (0, 0);
        var answer = "failed";
        await Record.ExceptionAsync(async () => answer = await ask());
        return $"{answer}, {_runs} runs";
    }

    /// <summary>One silo, whose filter each test chooses.</summary>
    public sealed class Silo : IAsyncLifetime
    {
        private readonly DatabaseCluster _cluster = new(Database.Redis);

        public Func<IIncomingGrainCallContext, Task> Filter { get; set; } = static call => call.Invoke();

        public IHost Host { get; private set; } = null!;

        public GossipMessaging Messages => Host.Get<GossipNode>().Messages;

        public async ValueTask InitializeAsync() => Host = await _cluster.AddSiloAsync(silo =>
        {
            silo.AddGossip().AddDashboard().AddGossipHandler<Desk>();
            silo.AddIncomingGrainCallFilter(call => call.Grain is IDeskGrain or IMessageGateGrain ? Filter(call) : call.Invoke());
            silo.Services.AddGossipRequestSubscriber<DeskQuestion, string, Desk>("desk");
            silo.Services.AddScoped<IHiddenHandler, HiddenHandler>().AddGossipHandler<IHiddenHandler>();
        });

        public ValueTask DisposeAsync() => _cluster.DisposeAsync();
    }

    private sealed record Case(string Text, string Expected, Func<IIncomingGrainCallContext, Task> Filter);

    private sealed class Desk : IRequestHandler<DeskQuestion, string>
    {
        [AdminOnly]
        public async ValueTask<string> HandleAsync(DeskQuestion request, MessageContext context, CancellationToken cancellationToken) =>
            await AnswerAsync(request);
    }

    private interface IHiddenHandler : IMessageHandler<string>;

    private sealed class HiddenHandler : IHiddenHandler
    {
        [AdminOnly]
        ValueTask IMessageHandler<string>.HandleAsync(string message, MessageContext context, CancellationToken cancellationToken) => default;
    }
}

[AttributeUsage(AttributeTargets.Method)]
internal sealed class AdminOnlyAttribute : Attribute;

[GenerateSerializer]
internal sealed record DeskQuestion(string Text);

internal interface IDeskGrain : IGrainWithIntegerKey
{
    Task<string> AskAsync(DeskQuestion question);
}

internal sealed class DeskGrain : Grain, IDeskGrain
{
    [AdminOnly]
    public Task<string> AskAsync(DeskQuestion question) => FilterOracleTests.AnswerAsync(question);
}
