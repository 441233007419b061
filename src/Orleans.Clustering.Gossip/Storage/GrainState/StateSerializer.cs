using Gossip;
using Gossip.Codecs;
using Newtonsoft.Json;
using Orleans.Serialization;
using Orleans.Storage;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Orleans' JSON serializer, with a copy of the silo's settings that returns a state as it was saved. It refuses a state that would still change. Its output
/// is Orleans' usual JSON with more members, so the unchanged settings read it too. Thread-safe.
/// </summary>
internal sealed class StateSerializer(JsonSerializerSettings silo) : IGrainStorageSerializer
{
    private volatile Directions _directions = new(silo);

    private Directions Current => _directions.Generation == HotReloadHandler.Generation ? _directions : _directions = new(silo);

    /// <exception cref="PayloadException">The state would not return equal.</exception>
    public BinaryData Serialize<T>(T? input)
    {
        var written = Current.Writer.Write(input);
        if (!IsProven(input, written) && Validate(input, written) is { } problem)
        {
            throw problem;
        }

        return written;
    }

    public T? Deserialize<T>(BinaryData input) => Current.Reader.Read<T>(input);

    /// <summary>Two keys of a set may become one where the writer has replaced half a surrogate pair.</summary>
    private bool IsProven<T>(T? state, ReadOnlySpan<byte> written) => Current.Plain.IsPlain(state, typeof(T)) && written.IndexOf("\uFFFD"u8) < 0;

    /// <summary>A callback may change what was stored, but must not fail on it.</summary>
    private PayloadException? Validate<T>(T? state, ReadOnlyMemory<byte> written)
    {
        var current = Current;
        var problem = Validate(current.Reader);
        if (problem is null or { InnerException: not null })
        {
            return problem;
        }

        return Validate(current.ReaderWithoutCallbacks) is null ? null : problem;

        PayloadException? Validate(StateJson reader)
        {
            var check = new RoundTripCheck(typeof(T), current.Rules, bytes => reader.Read<T>(bytes), () => current.Writer.Write(state));
            return check.Validate(state, written, static difference => Describe(difference, typeof(T)));
        }
    }

    private static string Describe(Difference difference, Type root)
    {
        var remedy = difference switch
        {
            { Member: { IsHiddenWithoutId: true } member } => $"{SerializationHints.ToExclude(member)} To keep it, give it an [Id].",
            { Foreign: { } foreign } => $"Add a converter for {TypeNames.InSource(foreign)} to the settings in {nameof(OrleansJsonSerializerOptions)}.",
            { Change: Change.Comparer } => "Give the member that comparer in its initializer.",
            { Change: Change.Untyped or Change.Class } => "Declare the member with the type of its value.",
            { Member: { } member } when ValueLayout.Of(member.Info.DeclaringType!).IsCollection =>
                "Only the items of a collection are written, so let a class have the collection as a property.",
            _ => "If it may change, mark its field with [NonSerialized].",
        };
        var binary = ValueLayout.Of(root).IsOrleans ? $" Or give the storage an {nameof(OrleansGrainStorageSerializer)}." : "";
        return $"{difference.Describe(root)} {remedy}{binary}";
    }

    private sealed class Directions
    {
        public Directions(JsonSerializerSettings silo)
        {
            var contracts = new StateContracts(silo, isForReading: false);
            var binder = new SequenceBinder(silo.SerializationBinder);
            var names = new TypeNameCache(binder, silo.TypeNameAssemblyFormatHandling);
            Rules = new() { IsConverted = contracts.IsConverted, StateOf = static layout => layout.StateForGrains };
            Plain = new(new StateContractProofs(contracts, binder).Examine);
            Writer = new(new(silo)
            {
                ContractResolver = contracts,
                SerializationBinder = names,
                TypeNameAssemblyFormatHandling = TypeNameAssemblyFormatHandling.Full,
            });
            Reader = CreateReader(runsCallbacks: true);
            ReaderWithoutCallbacks = CreateReader(runsCallbacks: false);

            StateJson CreateReader(bool runsCallbacks) => new(new(silo)
            {
                ContractResolver = new StateContracts(silo, isForReading: true) { RunsCallbacks = runsCallbacks },
                SerializationBinder = names,
            });
        }

        public int Generation { get; } = HotReloadHandler.Generation;

        public ComparisonRules Rules { get; }

        public RoundTripExemption Plain { get; }

        public StateJson Writer { get; }

        public StateJson Reader { get; }

        public StateJson ReaderWithoutCallbacks { get; }
    }
}
