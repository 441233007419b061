using System.Globalization;
using System.Text.RegularExpressions;
using Gossip.Tests.Wire;
using YamlDotNet.RepresentationModel;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>The manifests of samples/Kubernetes/statefulset.yaml, as far as a <see cref="StatefulSet"/> of processes uses them.</summary>
internal sealed partial class Manifest
{
    private const int DefaultFailures = 3;

    private readonly YamlNode _service;
    private readonly YamlNode _set;
    private readonly YamlNode _container;

    private Manifest(IReadOnlyDictionary<string, YamlNode> byKind)
    {
        (_service, _set) = (byKind["Service"], byKind["StatefulSet"]["spec"]);
        _container = _set["template"]["spec"]["containers"][0];
    }

    /// <summary>The name of the service and of its pods.</summary>
    public string Service => Text(_service["metadata"]["name"]);

    public int Replicas => Number(_set["replicas"]);

    /// <summary>Whether a pod starts only when all before it are ready.</summary>
    public bool StartsInOrder { get; private init; }

    /// <summary>Whether the service names pods that are not ready.</summary>
    public bool PublishesAll => Text(_service["spec"]["publishNotReadyAddresses"]) == "true";

    /// <summary>Where a pod sees its volume.</summary>
    public string MountPath => Text(_container["volumeMounts"][0]["mountPath"]);

    public Probe Readiness => new(_container["readinessProbe"]);

    public Probe Liveness => new(_container["livenessProbe"]);

    /// <summary>Reads the manifests.</summary>
    /// <param name="startsInOrder">Whether to replace the policy Parallel by OrderedReady.</param>
    public static Manifest Read(bool startsInOrder)
    {
        var stream = new YamlStream();
        using var text = new StringReader(RepositoryFile.Read("samples", "Kubernetes", "statefulset.yaml"));
        stream.Load(text);
        return new Manifest(
            stream.Documents.Select(static document => document.RootNode).ToDictionary(static root => Text(root["kind"]), StringComparer.Ordinal))
        {
            StartsInOrder = startsInOrder,
        };
    }

    /// <summary>The environment variables of a pod.</summary>
    public Dictionary<string, string> Environment(string pod, string ip, string secret)
    {
        Dictionary<string, string> variables = new(StringComparer.Ordinal);
        foreach (var variable in (YamlSequenceNode)_container["env"])
        {
            var value = ((YamlMappingNode)variable).Children.TryGetValue("value", out var given) ? Text(given) : Source(variable["valueFrom"]);
            variables[Text(variable["name"])] = Reference().Replace(value, match => variables[match.Groups["name"].Value]);
        }

        return variables;

        string Source(YamlNode from) => ((YamlMappingNode)from).Children.ContainsKey("secretKeyRef") ? secret : Text(from["fieldRef"]["fieldPath"]) switch
        {
            "status.podIP" => ip,
            "metadata.name" => pod,
            "spec.nodeName" => $"machine-of-{pod}",
            var other => throw new InvalidDataException($"No pod of this test has {other}."),
        };
    }

    private static string Text(YamlNode node) => ((YamlScalarNode)node).Value!;

    private static int Number(YamlNode node) => int.Parse(Text(node), CultureInfo.InvariantCulture);

    [GeneratedRegex(@"\$\((?<name>\w+)\)", RegexOptions.ExplicitCapture)]
    private static partial Regex Reference();

    /// <summary>A probe that the kubelet makes of a container.</summary>
    internal sealed class Probe(YamlNode node)
    {
        public string Path => Text(node["httpGet"]["path"]);

        public int Port => Number(node["httpGet"]["port"]);

        public TimeSpan Period => TimeSpan.FromSeconds(Number(node["periodSeconds"]));

        public TimeSpan InitialDelay => TimeSpan.FromSeconds(Number(node["initialDelaySeconds"]));

        /// <summary>How many failures in a row count.</summary>
        public int Failures => ((YamlMappingNode)node).Children.TryGetValue("failureThreshold", out var number) ? Number(number) : DefaultFailures;
    }
}
