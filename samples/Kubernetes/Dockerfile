# DOTNET_SDK is an image with the .NET 11 SDK, and DOTNET_ASPNET one with the ASP.NET Core 11 runtime.
ARG DOTNET_SDK=scratch
ARG DOTNET_ASPNET=${DOTNET_SDK}
FROM ${DOTNET_SDK} AS build
COPY . /src/
RUN dotnet publish /src/samples/Kubernetes -o /app
RUN dotnet publish /src/src/Gossip.Tool -o /tool && ln -s Gossip.Tool /tool/gossip

FROM ${DOTNET_ASPNET}
COPY --from=build /app /app
COPY --from=build /tool /tool
WORKDIR /app
USER 1654
ENV ASPNETCORE_HTTP_PORTS=8080 PATH=/tool:$PATH
ENTRYPOINT ["dotnet", "Kubernetes.dll"]
