namespace Microsoft.AspNetCore.TestHost;

/// <summary>Stands in for the server of WebApplicationFactory, which a node recognises by its namespace.</summary>
internal sealed class TestServer;
