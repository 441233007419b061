using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>Follows the acknowledgement of a client's poll, once for each member that the contact suspects. It holds until the next acknowledgement.</summary>
[WireMessage]
internal sealed partial record ContactSuspicion([Field(1)] NodeInstance Member);
