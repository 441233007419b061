using System.Globalization;

namespace Gossip.Simulation;

/// <summary>The arguments of the command.</summary>
internal sealed record CommandLine
{
    public const string Usage = """
        Simulates clusters, and checks their guarantees.

          --seeds N         the number of seeds for each scenario (default 100)
          --first-seed S    the first seed (default 1)
          --scenario NAME   run only this scenario; can be repeated
          --jobs N          the number of runs at the same time (default: one per processor)
          --trace           print every event; needs --seeds 1
          --bounds          compare the slowest run of each scenario with its time limit (best with --seeds 1000)
          --each            print a line for each run; two builds that behave alike print the same lines
          --without NAME    turn off nacks, awareness, confirmations or broadcastdigests, to see which checks fail
          --list            list the scenarios

        Other simulations run N seeds from S on. BUG is the name of a subclass of RegisterBug, or of CoordinationBug for locks
        and store. The nodes then have this bug, to see which check finds it.

          messages S N [BUG]        whole nodes, whose users send messages and requests, publish, and open streams
          register S N [J [BUG]]    the register of the membership table, with J runs at the same time
          locks S N [BUG]           locks
          store S N [BUG]           the key-value store

          scale N...                measures clusters of N nodes: joins, idle traffic, detection, broadcasts

          explore P O R U S T [N]   visits every state of a small register, or the first N states: P proposers with O changes
                                    each, R changes of the voters (0 or 1), U duplicates, S restarts and T timeouts
            newcomer                the change of the voters also adds a voter (not with plain)
            no-NAME                 turns off a reduction of Reductions.cs, such as no-symmetry
            plain                   visits the states without any reduction
            seen                    also prints all observed results
            BUG                     as above

        The exit code is 1 when a check failed, and 2 when the arguments are invalid.
        """;

    public int Seeds { get; init; } = 100;

    public ulong FirstSeed { get; init; } = 1;

    public IReadOnlyList<string> Scenarios { get; init; } = [.. Scenario.All.Where(scenario => !scenario.Value().OnDemand).Select(scenario => scenario.Key)];

    public int Jobs { get; init; } = Environment.ProcessorCount;

    public bool Trace { get; init; }

    public bool List { get; init; }

    public bool Bounds { get; init; }

    public bool Each { get; init; }

    public Protection? Without { get; init; }

    /// <summary>Reads the arguments. Returns null with an error message if they are wrong.</summary>
    public static CommandLine? Parse(ReadOnlySpan<string> arguments, out string error)
    {
        error = "";
        var read = new CommandLine();
        var scenarios = new List<string>();
        for (var i = 0; i < arguments.Length; i++)
        {
            var value = i + 1 < arguments.Length ? arguments[i + 1] : "";
            switch (arguments[i])
            {
                case "--list":
                    read = read with { List = true };
                    continue;
                case "--bounds":
                    read = read with { Bounds = true };
                    continue;
                case "--each":
                    read = read with { Each = true };
                    continue;
                case "--trace":
                    read = read with { Trace = true };
                    continue;
                case "--seeds" when int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var seeds) && seeds > 0:
                    read = read with { Seeds = seeds };
                    break;
                case "--first-seed" when ulong.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var first):
                    read = read with { FirstSeed = first };
                    break;
                case "--jobs" when int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var jobs) && jobs > 0:
                    read = read with { Jobs = jobs };
                    break;
                case "--without" when Enum.TryParse<Protection>(value, ignoreCase: true, out var protection) && Enum.IsDefined(protection):
                    read = read with { Without = protection };
                    break;
                case "--scenario" when Scenario.All.ContainsKey(value):
                    scenarios.Add(value);
                    break;
                default:
                    error = $"Unknown argument or value: {arguments[i]} {value}".TrimEnd();
                    return null;
            }

            i++;
        }

        if (read.Trace && read.Seeds != 1)
        {
            error = "--trace needs --seeds 1.";
            return null;
        }

        return scenarios.Count > 0 ? read with { Scenarios = scenarios } : read;
    }
}
