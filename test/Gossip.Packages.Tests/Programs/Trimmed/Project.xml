<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net11.0</TargetFramework>
    <ImplicitUsings>enable</ImplicitUsings>
    <Nullable>enable</Nullable>
    <InvariantGlobalization>true</InvariantGlobalization>
    <PublishTrimmed>true</PublishTrimmed>
    <TrimmerSingleWarn>false</TrimmerSingleWarn>
  </PropertyGroup>
  <ItemGroup>
    <PackageReference Include="Orleans.Gossip.DistributedLock;Orleans.Gossip.Protobuf;Orleans.Gossip.Snappy" Version="0.15.*" />
    <TrimmerRootAssembly Include="Gossip.DistributedLock;Gossip.Protobuf;Gossip.Snappy" />
  </ItemGroup>
</Project>
