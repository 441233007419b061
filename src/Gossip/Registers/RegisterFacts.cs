using Gossip.Agreement;

namespace Gossip.Registers;

/// <summary>The keys under which nodes gossip what they know of one replicated register (the table or the lock store).</summary>
/// <param name="Notice">The key of a node's <see cref="AgreementNotice"/>.</param>
/// <param name="Height">The key of the register's version number (see <see cref="IRegisterState.Height"/>), which the coordinator announces.</param>
/// <param name="HeightStep">The version number is announced only when it reaches the next multiple of this number.</param>
internal sealed record RegisterFacts(string Notice, string Height, long HeightStep = 1);
