namespace Orleans.Clustering.Gossip;

/// <summary>Lets grains take and return the result of a drain. <c>[GenerateSerializer]</c> on the public types would make their codecs public too.</summary>
[RegisterConverter]
internal sealed class MigrationReportConverter : IConverter<MigrationReport, MigrationReportData>, IConverter<StayedGrains, StayedGrainsData>
{
    public MigrationReport ConvertFromSurrogate(in MigrationReportData surrogate) => new(surrogate.Moved, surrogate.Waiting, surrogate.Stayed);

    public MigrationReportData ConvertToSurrogate(in MigrationReport value) => new(value.Moved, value.Waiting, [.. value.Stayed]);

    public StayedGrains ConvertFromSurrogate(in StayedGrainsData surrogate) =>
        new(surrogate.GrainClass, surrogate.Count, surrogate.Example, (StayReason)surrogate.Reason, surrogate.Explanation);

    public StayedGrainsData ConvertToSurrogate(in StayedGrains value) =>
        new(value.GrainClass, value.Count, value.Example, (int)value.Reason, value.Explanation);
}

[GenerateSerializer, Immutable, Alias("gossip.MigrationReport")]
internal record struct MigrationReportData(int Moved, int Waiting, StayedGrains[] Stayed);

[GenerateSerializer, Immutable, Alias("gossip.StayedGrains")]
internal record struct StayedGrainsData(string GrainClass, int Count, string Example, int Reason, string Explanation);
