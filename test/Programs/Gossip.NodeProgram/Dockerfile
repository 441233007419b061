# There are two targets. The last stage, which `docker compose` builds, compiles the program from the sources. The tests build
# `--target compiled`, whose context is a folder of compiled files.
#
#   DOTNET_SDK      an image with the .NET 11 SDK
#   ASPNET_RUNTIME  an image with the ASP.NET Core 11 runtime
ARG DOTNET_SDK=scratch
ARG ASPNET_RUNTIME

FROM ${ASPNET_RUNTIME} AS runtime
ENV DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1 ASPNETCORE_URLS=http://+:8080
WORKDIR /app
ENTRYPOINT ["dotnet", "/app/Gossip.NodeProgram.dll"]

FROM runtime AS compiled
COPY . /app/

FROM ${DOTNET_SDK} AS sources
COPY . /src/
RUN dotnet publish /src/test/Programs/Gossip.NodeProgram -o /published

FROM runtime
COPY --from=sources /published/ /app/
