using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

public sealed class TypeNameCacheTests
{
    [Theory]
    [InlineData(TypeNameAssemblyFormatHandling.Simple)]
    [InlineData(TypeNameAssemblyFormatHandling.Full)]
    public void Names_are_those_that_Newtonsoft_writes(TypeNameAssemblyFormatHandling format)
    {
        object[] values =
        [
            new Box<int>(1), new Box<Box<string>[]>([]), new Dictionary<Guid, List<Box<int?>>>(), new int[1, 2], new Box<int>[1][],
            new Box<(int, Uri[,])>(default), new Box<Box<int>[,]>(new Box<int>[0, 0]),
        ];
        var usual = new JsonSerializerSettings { TypeNameHandling = TypeNameHandling.All, TypeNameAssemblyFormatHandling = format };
        var ours = new JsonSerializerSettings(usual)
        {
            SerializationBinder = new TypeNameCache(new DefaultSerializationBinder(), format),
            TypeNameAssemblyFormatHandling = TypeNameAssemblyFormatHandling.Full,
        };

        Assert.All(values, value => Assert.Equal(JsonConvert.SerializeObject(value, usual), JsonConvert.SerializeObject(value, ours)));
    }

    private sealed record Box<T>(T Value);
}
