# Build it from the root of the repository: docker build -f docker/Dockerfile -t hypertoken .

# Build on the builder's native architecture, whatever the target is: emulation is many times slower.
FROM --platform=$BUILDPLATFORM mcr.microsoft.com/dotnet/sdk:11.0 AS build
ARG TARGETARCH

# The version normally comes from the git history, which is not in the build context. MSBuild reads this variable instead. If it is empty,
# the version is the first pre-release of the next version.
ARG MinVerVersionOverride

# true adds the option --pbm. It needs Petabridge.Cmd, which not every package feed has.
ARG PetabridgeCmd=false

# The analyzers take longer than the compiler, and their settings are not in the build context.
ENV RunAnalyzers=false

# Without precompiled code, containers that start together take the machine's cores from each other, and so does each health check.
ENV PublishReadyToRun=true
WORKDIR /source
COPY . .
RUN dotnet publish src/HyperToken.Node -c Release -a $TARGETARCH --self-contained false -p:PetabridgeCmd=$PetabridgeCmd -o /app \
    && mkdir /data

FROM mcr.microsoft.com/dotnet/aspnet:11.0-resolute-chiseled
COPY --from=build /app /app

# A new volume mounted here inherits this owner, so that the peer can save its key in it.
COPY --from=build --chown=$APP_UID /data /data
WORKDIR /data

# HYPERTOKEN_LISTEN: the usual default, 127.0.0.1, is unreachable from outside the container.
# DOTNET_gcServer: a heap for each core of the machine is too much for a container with one peer.
ENV PATH=/app:$PATH \
    HYPERTOKEN_LISTEN=0.0.0.0:3000 \
    DOTNET_gcServer=0
EXPOSE 3000
USER $APP_UID
HEALTHCHECK --interval=30s --timeout=10s --start-period=30s CMD ["hypertoken", "health"]
ENTRYPOINT ["hypertoken"]
