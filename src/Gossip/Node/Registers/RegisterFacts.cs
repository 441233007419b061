using Gossip.Agreement;

namespace Gossip.Node;

/// <summary>The keys under which nodes announce their knowledge of one register.</summary>
/// <param name="Notice">The key of a node's <see cref="AgreementNotice"/>.</param>
/// <param name="Height">The key of the state's height (see <see cref="IRegisterState.Height"/>), which the coordinator announces.</param>
/// <param name="HeightStep">The height is announced only when it reaches another multiple of this number.</param>
internal sealed record RegisterFacts(string Notice, string Height, long HeightStep = 1);
