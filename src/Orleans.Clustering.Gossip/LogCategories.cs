namespace Orleans.Clustering.Gossip;

// Users filter their logs by category, so these keep their names. Each other class that logs is its own category.

/// <summary>The log category of <see cref="AddressMonitor"/>.</summary>
internal abstract class AddressWatch;

/// <summary>The log category of <see cref="DeathNoticeListener"/>.</summary>
internal abstract class DeathNoticeWatch;

/// <summary>The log category of <see cref="GatewayMonitor"/>.</summary>
internal abstract class GatewayWatch;

/// <summary>The log category of <see cref="MajorityMonitor"/>.</summary>
internal abstract class MajorityWatch;

/// <summary>The log category of <see cref="MembershipFetcher"/>.</summary>
internal abstract class MembershipCopies;

/// <summary>The log category of <see cref="SiloCommandHandler"/>.</summary>
internal abstract class SiloOrderDesk;

/// <summary>The log category of <see cref="SplitBrainGuard"/>.</summary>
internal abstract class SplitGuard;

/// <summary>The log category of <see cref="SplitBrainMonitor"/>.</summary>
internal abstract class SplitWatch;

/// <summary>The log category of <see cref="StrayGrainMover"/>.</summary>
internal abstract class StrayGrains;

/// <summary>The log category of <see cref="TableVersionMonitor"/>.</summary>
internal abstract class TableWatch;
