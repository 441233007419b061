using Gossip.Runtime;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>Warns if one reminder provider takes the place of another. Orleans uses the last in silence, and code comes after configuration.</summary>
internal sealed partial class ReplacedRemindersWarning(ReminderProviderLookup choice, IServiceProvider services, SafeLogger<ReplacedRemindersWarning> logger)
    : IConfigurationValidator
{
    private const string Key = "Orleans:Reminders:ProviderType";

    public void ValidateConfiguration()
    {
        if (choice.Other is not { } other)
        {
            return;
        }

        var name = other.ImplementationType?.Name ?? "another reminder provider";
        var configured = services.GetService<IConfiguration>()?[Key];
        if (choice.IsOurs)
        {
            LogReplaced("UseGossipReminders()", configured is null or "Gossip" ? name : $"the provider {configured} of {Key}");
        }
        else if (configured == "Gossip")
        {
            LogReplaced(name, $"the provider Gossip of {Key}");
        }
    }

    [LoggerMessage(EventId = 72, Level = LogLevel.Warning,
        Message = "On this silo, {Used} replaces {Replaced}, whose reminders do not fire. If you "
            + "have not moved them yet, use GossipReminderCopy. Then remove the provider that you do not need.")]
    private partial void LogReplaced(string used, string replaced);
}
