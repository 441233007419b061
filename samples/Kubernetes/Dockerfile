# DOTNET_SDK is an image with the .NET 10 SDK, and DOTNET_ASPNET one with the ASP.NET Core 10 runtime.
ARG DOTNET_SDK=scratch
ARG DOTNET_ASPNET=${DOTNET_SDK}
FROM ${DOTNET_SDK} AS build
COPY . /src/
RUN dotnet publish /src/samples/Kubernetes -o /app

FROM ${DOTNET_ASPNET}
COPY --from=build /app /app
WORKDIR /app
USER 1654
ENV ASPNETCORE_HTTP_PORTS=8080
ENTRYPOINT ["dotnet", "Kubernetes.dll"]
