using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Orleans.Serialization.Serializers;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>What the caller of a grain gets when a call into the library fails. The client does not have the codec.</summary>
[Real]
public sealed class GossipExceptionCodecTests(GossipExceptionCodecTests.Silo silo) : IClassFixture<GossipExceptionCodecTests.Silo>
{
    private const string Storage = "small";

    /// <summary>The exceptions of all packages, also the internal ones, which can be causes.</summary>
    private static readonly Type[] Exceptions =
    [
        .. Directory.EnumerateFiles(AppContext.BaseDirectory, "*Gossip*.dll")
            .Select(static file => Assembly.Load(Path.GetFileNameWithoutExtension(file)))
            .Where(static assembly => assembly != typeof(Silo).Assembly)
            .SelectMany(static assembly => assembly.GetTypes())
            .Where(static type => type.IsAssignableTo(typeof(Exception)) && !type.IsAbstract),
    ];

    private IFailingGrain Grain { get; } = silo.Cluster.Client.GetGrain<IFailingGrain>(Guid.NewGuid());

    [Fact]
    public async Task Every_exception_arrives_with_its_type_and_message()
    {
        Assert.Contains(typeof(LockLostException), Exceptions);
        Assert.Contains(typeof(GossipClusteringException), Exceptions);
        foreach (var type in Exceptions)
        {
            var error = await Assert.ThrowsAsync(type, () => Grain.ThrowAsync(type.AssemblyQualifiedName!, asCause: false));
            Assert.Equal($"Text of {type.Name}", error.Message);
            Assert.Contains(nameof(FailingGrain), error.StackTrace, StringComparison.Ordinal);

            var cause =
                (await Assert.ThrowsAsync<InvalidOperationException>(() => Grain.ThrowAsync(type.AssemblyQualifiedName!, asCause: true))).InnerException;
            Assert.Equal((type, error.Message), (cause?.GetType(), cause?.Message));
        }
    }

    /// <summary>The receiver is Orleans' serializer alone. Namespaces and assemblies are renamed on the way, so it cannot load any of them.</summary>
    [Fact]
    public void Every_message_arrives_where_the_library_is_missing()
    {
        using var receiver = new ServiceCollection().AddSerializer().BuildServiceProvider();
        foreach (var type in Exceptions)
        {
            var sent = Encoding.Latin1.GetString(silo.Service<Serializer>().SerializeToArray(Create(type, silo.Service<ExceptionCodec>(), "Delete entries.")));

            var error = receiver.GetRequiredService<Serializer>()
                .Deserialize<Exception>(Encoding.Latin1.GetBytes(sent.Replace("Gossip", "Absent", StringComparison.Ordinal)));

            Assert.Equal("Delete entries.", Assert.IsType<UnavailableExceptionFallbackException>(error).Message);
        }
    }

    [Fact]
    public void Cause_that_Orleans_cannot_write_arrives_as_text()
    {
        var sent = new PayloadException("outer", new IOException("middle", new Foreign("inner"))) { Data = { ["order"] = 7, ["handle"] = new Foreign("") } };
        var serializer = silo.Service<Serializer>();

        var error = Assert.IsType<PayloadException>(serializer.Deserialize<Exception>(serializer.SerializeToArray<Exception>(sent)));

        Assert.Equal("middle", Assert.IsType<IOException>(error.InnerException).Message);
        Assert.Equal($"{typeof(Foreign)}: inner", error.InnerException.InnerException?.Message);
        Assert.Equal((1, 7), (error.Data.Count, error.Data["order"]));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Caller_learns_whether_a_write_may_have_happened(bool mayHaveHappened)
    {
        var serializer = silo.Service<Serializer>();
        T Send<T>(T error) => serializer.Deserialize<T>(serializer.SerializeToArray(error))!;

        Assert.Equal(mayHaveHappened, Send(new CoordinationUnavailableException("No majority.", mayHaveHappened)).MayHaveHappened);
        Assert.Equal(mayHaveHappened, Send(new TableUnavailableException("No majority.", mayHaveHappened)).MayHaveHappened);
    }

    [Fact]
    public void Caller_learns_the_kind_of_failure_and_the_lost_lock()
    {
        var serializer = silo.Service<Serializer>();
        T Send<T>(T error) => serializer.Deserialize<T>(serializer.SerializeToArray(error))!;

        Assert.Equal(StoreBackupFailure.KeyExists, Send(new StoreBackupException(StoreBackupFailure.KeyExists, "")).Failure);
        Assert.Equal(TableStoreFailure.InUse, Send(new TableStoreException(TableStoreFailure.InUse, "")).Failure);
        Assert.Equal("report", Send(new LockLostException("report", "")).Name);
    }

    [Fact]
    public async Task State_that_is_too_large_fails_the_call_with_the_limit()
    {
        var error = await Assert.ThrowsAsync<OrleansException>(Grain.WriteLargeStateAsync);
        Assert.Contains("the limit is", Assert.IsType<CoordinationLimitException>(error.InnerException).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Write_without_its_lock_fails_the_call_with_the_name() =>
        Assert.Contains("'report'", (await Assert.ThrowsAsync<LockLostException>(Grain.WriteWithoutLockAsync)).Message, StringComparison.Ordinal);

    private static Exception Create(Type type, ExceptionCodec codec, string message)
    {
        var error = (Exception)RuntimeHelpers.GetUninitializedObject(type);
        codec.SetBaseProperties(error, message, stackTrace: null, innerException: null, hResult: 0, data: null);
        return error;
    }

    public sealed class Silo : IAsyncLifetime
    {
        internal SiloCluster Cluster { get; private set; } = null!;

        public async ValueTask InitializeAsync() => Cluster = await SiloCluster.StartAloneAsync(
            static silo =>
                silo.AddGossipGrainStorage(Storage).Services.PostConfigure<GossipClusteringOptions>(static options => options.Table!.AcceptLoss = true),
            configureClient: static client => client.Services.Remove(
                client.Services.Single(
                    static service => service.ServiceType == typeof(IGeneralizedCodec) && service.ImplementationType == typeof(GossipExceptionCodec))));

        public ValueTask DisposeAsync() => Cluster?.DisposeAsync() ?? ValueTask.CompletedTask;

        public T Service<T>()
            where T : notnull => Cluster.Service<T>(Cluster.Test.Silos[0]);
    }

    public interface IFailingGrain : IGrainWithGuidKey
    {
        Task ThrowAsync(string type, bool asCause);

        Task WriteLargeStateAsync();

        Task WriteWithoutLockAsync();
    }

    public sealed class FailingGrain(
        [PersistentState("text", Storage)] IPersistentState<List<string>> state, GossipLocks locks, GossipStore store, ExceptionCodec codec)
        : Grain, IFailingGrain
    {
        public Task ThrowAsync(string type, bool asCause)
        {
            var found = Type.GetType(type, throwOnError: true)!;
            var error = Create(found, codec, $"Text of {found.Name}");
            throw asCause ? new InvalidOperationException("The order failed.", error) : error;
        }

        public Task WriteLargeStateAsync()
        {
            state.State.Add(new string('x', 1024 * 1024));
            return state.WriteStateAsync();
        }

        public async Task WriteWithoutLockAsync()
        {
            var held = await locks.AcquireAsync("report");
            await held.ReleaseAsync();
            await store.SetAsync("report", "42", new SetOptions { While = held });
        }
    }

    private sealed class Foreign(string message) : Exception(message);
}
