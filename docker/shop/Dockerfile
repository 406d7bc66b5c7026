# Build it from the root of the repository: docker build -f docker/shop/Dockerfile -t shop .
FROM --platform=$BUILDPLATFORM mcr.microsoft.com/dotnet/sdk:11.0 AS build
ARG TARGETARCH

# true adds the pbm endpoint. It needs Petabridge.Cmd, which not every package feed has.
ARG PetabridgeCmd=false

# The analyzers take longer than the compiler, and their settings are not in the build context.
ENV RunAnalyzers=false

# Without precompiled code, containers that start together take the machine's cores from each other, and so does each health check.
ENV PublishReadyToRun=true
WORKDIR /source
COPY . .

# The image includes the hypertoken command for the health check and for 'hypertoken status'.
RUN dotnet publish src/samples/Shop -c Release -a $TARGETARCH --self-contained false -p:PetabridgeCmd=$PetabridgeCmd -o /shop \
    && dotnet publish src/HyperToken.Node -c Release -a $TARGETARCH --self-contained false -o /app \
    && mkdir /data

FROM mcr.microsoft.com/dotnet/aspnet:11.0-resolute-chiseled
COPY --from=build /shop /shop
COPY --from=build /app /app

# A new volume mounted here inherits this owner, so that the node can create its log file.
COPY --from=build --chown=$APP_UID /data /data

# ASP.NET Core watches its working directory for changed settings, so keep the log file out of that directory.
WORKDIR /shop

# ASPNETCORE_HTTP_PORTS: the base image sets it, and ASP.NET Core warns when --urls overrides it.
ENV PATH=/app:$PATH \
    ASPNETCORE_HTTP_PORTS= \
    ASPNETCORE_URLS=http://*:8080 \
    HYPERTOKEN_LISTEN=0.0.0.0:8080 \
    DOTNET_gcServer=0
EXPOSE 8080
USER $APP_UID

# Swarm adds a task to its DNS only when it is healthy, and a node needs its name to join. So this checks /health, not /ready.
HEALTHCHECK --interval=5s --timeout=10s --start-period=60s CMD ["hypertoken", "health"]
ENTRYPOINT ["/shop/Shop"]
