using System.Globalization;
using System.Net;
using System.Text.Json;
using Orleans.Placement;

namespace Gossip.SiloProgram.Table;

/// <summary>Answers the questions of a test. An exception is an answer too.</summary>
internal sealed class TableCommands(
    GossipNode node, ILocalSiloDetails silo, IClusterMembershipService membership, IMembershipTable table, IGrainFactory grains, DeathWatch deaths)
{
    private const int NoPort = 1;

    private int _lastGeneration;

    public void Serve()
    {
        while (Console.ReadLine() is { } line)
        {
            _ = Task.Run(() => AnswerAsync(JsonSerializer.Deserialize<Question>(line)!));
        }
    }

    private async Task AnswerAsync(Question question)
    {
        Answer answer;
        try
        {
            answer = new Answer(question.Number, JsonSerializer.SerializeToElement(await DoAsync(question)), null);
        }
        catch (Exception e)
        {
            answer = new Answer(question.Number, null, e.Message);
        }

        Console.WriteLine(TableProtocol.AnswerPrefix + JsonSerializer.Serialize(answer));
    }

    private async Task<object?> DoAsync(Question question) => question.Verb switch
    {
        Verb.Report => await ReportAsync(),
        Verb.Death => deaths.Find(question.Word),
        Verb.Read => (await table.ReadAllAsync(CancellationToken.None)).Version.Version,
        Verb.Write => await WriteAsync(),
        _ => await grains.GetGrain<IPlaceGrain>(long.Parse(question.Word, CultureInfo.InvariantCulture)).WhereAsync(),
    };

    private async Task<SiloReport> ReportAsync()
    {
        var status = await node.GetTableStatusAsync();
        var view = membership.CurrentSnapshot.Members.Values.ToDictionary(
            static member => member.SiloAddress.ToParsableString(), static member => $"{member.Status}");
        return new SiloReport(silo.SiloAddress.ToParsableString(), view, status.IsCoordinator, status.IsVoter, status.Voters.Length, status.Diagnosis);
    }

    private async Task<bool> WriteAsync()
    {
        var read = await table.ReadAllAsync(CancellationToken.None);
        var entry = new MembershipEntry
        {
            SiloAddress = SiloAddress.New(new IPEndPoint(IPAddress.Loopback, NoPort), Interlocked.Increment(ref _lastGeneration)),
            Status = SiloStatus.Dead,
            HostName = "nobody",
            SiloName = "nobody",
            StartTime = DateTime.UtcNow,
            IAmAliveTime = DateTime.UtcNow,
        };
        return await table.InsertRowAsync(entry, read.Version.Next(), CancellationToken.None);
    }
}

internal interface IPlaceGrain : IGrainWithIntegerKey
{
    Task<string> WhereAsync();
}

[RandomPlacement] // so that each silo gets some
internal sealed class PlaceGrain(ILocalSiloDetails silo) : Grain, IPlaceGrain
{
    public Task<string> WhereAsync() => Task.FromResult(silo.SiloAddress.ToParsableString());
}
