# DOTNET_SDK is an image with the .NET 11 SDK.
ARG DOTNET_SDK=scratch
FROM ${DOTNET_SDK}
COPY . /src/
RUN dotnet publish /src/samples/Observability -o /app
ENTRYPOINT ["dotnet", "/app/Observability.dll"]
