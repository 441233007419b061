// Messages, requests, topics and streams. Each part has its own file, and starts its own cluster.
//
//   dotnet run --project samples/Messages              all parts
//   dotnet run --project samples/Messages -- targets   one part

using Messages;
using Samples;

return await Parts.RunAsync(
    args,
    new Part("sending", Sending.RunAsync),
    new Part("targets", Targets.RunAsync),
    new Part("requests", Requests.RunAsync),
    new Part("middleware", Middleware.RunAsync),
    new Part("topics", Topics.RunAsync),
    new Part("streams", Streams.RunAsync));
