# README.md has the commands. COMPOSE_PROFILES=redis starts Redis, and chooses redis.env in place of gossip.env.
name: shop

x-build: &build
  dockerfile: ../../../../../Dockerfile
  args: { ASPNET_RUNTIME: "${ASPNET_RUNTIME:?name the official image of the ASP.NET Core 11 runtime}" }

x-process: &process
  env_file: ${COMPOSE_PROFILES:-gossip}.env
  environment:
    Gossip__EncryptionKeys__0: ${GOSSIP_KEY:?make a key with openssl rand -base64 32}
  depends_on:
    redis: { condition: service_started, required: false }
  restart: unless-stopped   # Orleans ends a silo that was declared dead
  stop_grace_period: 30s

x-silo: &silo
  <<: *process
  build: { <<: *build, context: Shop.Silo/bin/Release/net11.0/publish }
  entrypoint: dotnet Shop.Silo.dll

services:
  ana: { <<: *silo, command: "--Gossip:NodeId=ana --Gossip:Tags=catalog", volumes: [ "ana:/data" ] }
  ben: { <<: *silo, command: "--Gossip:NodeId=ben --Gossip:Tags=catalog,packing", volumes: [ "ben:/data" ] }
  cy: { <<: *silo, command: "--Gossip:NodeId=cy --Gossip:Tags=packing", volumes: [ "cy:/data" ] }
  web:
    <<: *process
    build: { <<: *build, context: Shop.Web/bin/Release/net11.0/publish }
    entrypoint: dotnet Shop.Web.dll
    ports: [ "127.0.0.1:8080:8080" ]
  redis:
    profiles: [ redis ]
    image: ${REDIS_IMAGE:-redis:7}
    command: redis-server --protected-mode no --appendonly yes --dir /data
    volumes: [ "redis:/data" ]

volumes: { ana: {}, ben: {}, cy: {}, redis: {} }
