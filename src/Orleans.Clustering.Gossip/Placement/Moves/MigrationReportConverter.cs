namespace Orleans.Clustering.Gossip;

/// <summary>Lets grains take and return the result of a drain. <c>[GenerateSerializer]</c> on the public types would make their codecs public too.</summary>
[RegisterConverter]
internal sealed class MigrationReportConverter
    : IConverter<MigrationReport, MigrationReportData>, IConverter<StayedGrains, StayedGrainsData>, IConverter<DeactivatedGrains, DeactivatedGrainsData>
{
    public MigrationReport ConvertFromSurrogate(in MigrationReportData surrogate) =>
        new(surrogate.Moved, surrogate.Waiting, surrogate.Stayed) { Deactivated = surrogate.Deactivated ?? [] };

    public MigrationReportData ConvertToSurrogate(in MigrationReport value) => new(value.Moved, value.Waiting, [.. value.Stayed], [.. value.Deactivated]);

    public StayedGrains ConvertFromSurrogate(in StayedGrainsData surrogate) =>
        new(surrogate.GrainClass, surrogate.Count, surrogate.Example, (StayReason)surrogate.Reason, surrogate.Explanation);

    public StayedGrainsData ConvertToSurrogate(in StayedGrains value) =>
        new(value.GrainClass, value.Count, value.Example, (int)value.Reason, value.Explanation);

    public DeactivatedGrains ConvertFromSurrogate(in DeactivatedGrainsData surrogate) =>
        new(surrogate.GrainClass, surrogate.Count, surrogate.Example, (DeactivationCause)surrogate.Cause, surrogate.Explanation);

    public DeactivatedGrainsData ConvertToSurrogate(in DeactivatedGrains value) =>
        new(value.GrainClass, value.Count, value.Example, (int)value.Cause, value.Explanation);
}

[GenerateSerializer, Immutable, Alias("gossip.MigrationReport")]
internal record struct MigrationReportData(int Moved, int Waiting, StayedGrains[] Stayed, DeactivatedGrains[]? Deactivated);

[GenerateSerializer, Immutable, Alias("gossip.StayedGrains")]
internal record struct StayedGrainsData(string GrainClass, int Count, string Example, int Reason, string Explanation);

[GenerateSerializer, Immutable, Alias("gossip.DeactivatedGrains")]
internal record struct DeactivatedGrainsData(string GrainClass, int Count, string Example, int Cause, string Explanation);
