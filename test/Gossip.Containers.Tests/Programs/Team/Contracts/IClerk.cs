namespace Team;

public interface IClerk : IGrainWithGuidKey
{
    Task<string> GetSiloAsync();

    Task<string?> GetVariableAsync(string name);

    Task<bool> IsRootAsync();

    Task<bool> HasGossipTlsAsync();

    /// <summary>Ends the silo with an unhandled exception, soon after the call.</summary>
    Task CrashAsync();
}
