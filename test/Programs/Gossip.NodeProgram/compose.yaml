# A cluster of any size whose nodes find each other by DNS: the name "node" stands for all containers of the service.
#
#   export DOTNET_SDK=... ASPNET_RUNTIME=...    the official images of the .NET 11 SDK and of the ASP.NET Core 11 runtime
#   export GOSSIP_KEY=$(openssl rand -base64 32)
#   docker compose -f test/Programs/Gossip.NodeProgram/compose.yaml up --build --scale node=5
#
# Three nodes create the table, and more nodes can join later. `docker compose ... port --index 1 node 8080` prints the
# address at which a node serves /status and /health.

services:
  node:
    build:
      context: ../../..
      dockerfile: test/Programs/Gossip.NodeProgram/Dockerfile
      args:
        DOTNET_SDK: ${DOTNET_SDK:?name the official image of the .NET 11 SDK}
        ASPNET_RUNTIME: ${ASPNET_RUNTIME:?name the official image of the ASP.NET Core 11 runtime}
    environment:
      Gossip__ClusterName: compose
      Gossip__BindAddress: 0.0.0.0:7946
      Gossip__EncryptionKeys__0: ${GOSSIP_KEY:?make a key with openssl rand -base64 32}
      Gossip__Seeds__0: node:7946
      Gossip__Table__InitialNodes: 3
    ports:
      - "127.0.0.1::8080"
    stop_grace_period: 15s
