namespace Orleans.Clustering.Gossip;

/// <summary>Computes the tag that a grain's silo must have. Name the rule in <see cref="RequireTagFromAttribute{TRule}"/>.</summary>
public interface IGrainTagRule
{
    /// <summary>Gets the tag for a grain. It runs several times and on any silo, so it must be quick and depend only on its arguments.</summary>
    /// <param name="grain">The grain. <c>grain.Key.ToString()</c> is the key of a grain with a string key.</param>
    /// <param name="requestContext">The <see cref="RequestContext"/> of the call that activates the grain. A reminder brings none of your values.</param>
    /// <returns>The tag, which is case-sensitive, or null if any silo may host the grain.</returns>
    static abstract string? TagOf(GrainId grain, IReadOnlyDictionary<string, object> requestContext);
}
