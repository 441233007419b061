# The context is the compiled silo or web client. ASPNET_RUNTIME is an image with the ASP.NET Core 11 runtime.
ARG ASPNET_RUNTIME=scratch
FROM ${ASPNET_RUNTIME}
WORKDIR /app
ENV Urls=http://+:8080
COPY . .
