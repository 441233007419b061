using Gossip.Tests;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Compiles the calls of released programs beside the short ones, with the usings of Orleans and MediatR.</summary>
[Slow]
public sealed class ShortCallNameTests
{
    /// <summary>Declares the names of MediatR, which these tests do not load, and an extension that a released program may have written.</summary>
    private const string Types = """
        global using Gossip;
        global using MediatR;
        global using Orleans.Clustering.Gossip;
        global using Own;

        record Old : IRequest<string>;
        record Ask : IRequest<string>, IGossipRequest<string>;
        abstract class Desk : IMessageHandler<Old>
        {
            public abstract ValueTask HandleAsync(Old message, MessageContext context, CancellationToken token);
        }

        namespace MediatR
        {
            interface IRequest<out T>;
            interface IRequestHandler<in T, TReply>;
        }

        namespace Own
        {
            static class Extensions
            {
                public static void RequestAsync<T>(this IGossipMessaging messages, NodeId to, IRequest<T> request) { }
            }
        }
        """;

    [Theory]
    [InlineData("messages.SendAsync(target, (IRequest)null!)", "IGossipMessaging.SendAsync`1")]
    [InlineData("messages.RequestAsync<Ask, string>(target, new())", "IGossipMessaging.RequestAsync`2")]
    [InlineData("messages.RequestAsync<Ask, string>(target, null!, null)", "IGossipMessaging.RequestAsync`2")]
    [InlineData("messages.RequestAsync<Ask, string>(target, default!, default)", "IGossipMessaging.RequestAsync`2")]
    [InlineData("messages.RequestAsync<Ask, string>(target, null!, token)", "GossipMessagingExtensions.RequestAsync`2")]
    [InlineData("messages.RequestAsync(target, default, default)", "IGossipMessaging.RequestAsync`0")]
    [InlineData("messages.RequestAsync(null!, default, default, token)", "GossipMessagingExtensions.RequestAsync`0")]
    [InlineData("messages.RequestEachAsync<Old, string>(target, default!, token)", "GossipMessagingExtensions.RequestEachAsync`2")]
    [InlineData("messages.RequestAsync(default, new Old())", "Extensions.RequestAsync`1")]
    [InlineData("messages.HandleRequest<Ask, string>((_, _, _) => default, null)", "IGossipMessaging.HandleRequest`2")]
    public void Released_call_keeps_its_method(string call, string method) => Assert.Equal(method, MethodOf(call));

    [Theory]
    [InlineData("messages.RequestAsync(target, new Ask())", "GossipRequestExtensions.RequestAsync`1")]
    [InlineData("messages.RequestAsync(target, new Ask(), null)", "GossipRequestExtensions.RequestAsync`1")]
    [InlineData("messages.RequestAsync(target, new Ask(), default)", "GossipRequestExtensions.RequestAsync`1")]
    [InlineData("messages.RequestAsync(target, new Ask(), cancellationToken: token)", "GossipRequestExtensions.RequestAsync`1")]
    [InlineData("client.AddGossipHandler<Desk>(null)", "GossipHandlerClientBuilderExtensions.AddGossipHandler`1")]
    public void Short_call_is_not_ambiguous(string call, string method) => Assert.Equal(method, MethodOf(call));

    private static string MethodOf(string call)
    {
        var token = TestContext.Current.CancellationToken;
        var code =
            $"class C {{ void M(IGossipMessaging messages, Target target, ISiloBuilder silo, IClientBuilder client, CancellationToken token) => {call}; }}";
        var program = Compiler.Compile(Compiler.Usings("web", hasOrleans: true), Compiler.Parse(code), Compiler.Parse(Types));
        Assert.Empty(Compiler.Errors(program));

        var innermost = program.SyntaxTrees[0].GetRoot(token).DescendantNodes().OfType<InvocationExpressionSyntax>().Last();
        var method = (IMethodSymbol)program.GetSemanticModel(innermost.SyntaxTree).GetSymbolInfo(innermost, token).Symbol!;
        return $"{method.ContainingType.Name}.{method.Name}`{method.Arity}";
    }
}
