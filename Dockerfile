# The node in a container: ./start.sh docker. compose.yaml has what a mount needs.
FROM rust:1.100-bookworm AS build
WORKDIR /wizefs
COPY . .
# For `wizefs --version`. The context has no .git.
ARG WIZEFS_COMMIT
RUN bash -ec 'source scripts/lib/build.sh; prepare build; build; install -D -s "$wizefs" /out/bin/wizefs' \
    && install -D -t /out/lib/wizefs packaging/container/*

# The archive of a release has this stage as its Dockerfile.
FROM debian:bookworm-slim
# Nodes that do not run as root need fuse3, HTTPS needs the certificates, and alerts need curl.
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates curl fuse3 && rm -rf /var/lib/apt/lists/*
COPY --from=build /out/bin/wizefs /out/lib/wizefs/wizefs-container /out/lib/wizefs/wizefs-cluster-node /usr/local/bin/
ENV WIZEFS_ROOT=/wizefs
VOLUME /wizefs
WORKDIR /backup
HEALTHCHECK --interval=30s --timeout=10s --start-period=60s CMD ["sh", "-c", "test -S /wizefs/node.sock && wizefs status --json"]
STOPSIGNAL SIGTERM
ENTRYPOINT ["wizefs-container"]
