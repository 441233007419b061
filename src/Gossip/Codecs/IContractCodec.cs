using System.Text.Json.Serialization.Metadata;

namespace Gossip.Codecs;

/// <summary>A codec of this library that finds an object's members in its JSON contract.</summary>
internal interface IContractCodec
{
    /// <summary>Creates the check for a type and the types within it.</summary>
    ContractCheck CreateCheck<T>(JsonTypeInfo<T>? contract);
}
