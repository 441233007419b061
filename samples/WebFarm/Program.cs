// Three instances of a chat behind YARP, without Redis. Instance.cs is the application, and Farm.cs the proxy that starts the instances.
//
//   dotnet run --project samples/WebFarm
using WebFarm;

await (args is [Instance.Argument, ..] ? Instance.RunAsync(args[1..]) : Farm.RunAsync());
