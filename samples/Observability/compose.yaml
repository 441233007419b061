# The sample with Prometheus (http://127.0.0.1:9090) and Grafana (http://127.0.0.1:3000, no login):
#
#   export DOTNET_SDK=...    the official image of the .NET 11 SDK
#   docker compose -f samples/Observability/compose.yaml up --build
services:
  nodes:
    build:
      context: ../..
      dockerfile: samples/Observability/Dockerfile
      args:
        DOTNET_SDK: ${DOTNET_SDK:?name the official image of the .NET 11 SDK}
    environment:
      ASPNETCORE_URLS: http://+:9464
  prometheus:
    image: prom/prometheus
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ./alerts.yml:/etc/prometheus/alerts.yml:ro
    ports: ["127.0.0.1:9090:9090"]
  grafana:
    image: grafana/grafana
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/gossip.json
    volumes:
      - ./grafana-source.yaml:/etc/grafana/provisioning/datasources/prometheus.yaml:ro
      - ./grafana-dashboard.json:/etc/grafana/gossip.json:ro
    ports: ["127.0.0.1:3000:3000"]
