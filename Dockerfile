# The images of both programs. scripts/app-images.ts makes a dist/ first, with Node and its CAs in it, and then these.
# They contain no shell and no package manager: from the base come the libraries that Node needs, and setpriv, which takes the network
# from sandboxes. The base is Node's image because Debian's own lacks libatomic. Node itself is the one that package-lock.json pins.
ARG BASE=node:26-trixie-slim
FROM ${BASE} AS debian

FROM scratch AS base
COPY --from=debian /usr/lib/*-linux-gnu/ld-linux-*.so.* /lib64/
COPY --from=debian /usr/lib/*-linux-gnu/ld-linux-*.so.* /usr/lib/*-linux-gnu/libc.so.6 /usr/lib/*-linux-gnu/libm.so.6 \
  /usr/lib/*-linux-gnu/libdl.so.2 /usr/lib/*-linux-gnu/libpthread.so.0 /usr/lib/*-linux-gnu/libgcc_s.so.1 \
  /usr/lib/*-linux-gnu/libstdc++.so.6 /usr/lib/*-linux-gnu/libatomic.so.1 /lib/
COPY --from=debian /usr/lib/*-linux-gnu/libcap-ng.so.0 /lib/
COPY LICENSE /
COPY dist/ /app/
COPY dist/ca-certificates.crt /etc/ssl/certs/
COPY --from=debian /usr/bin/setpriv /app/
# Libraries look for configuration in a home folder; this user has none.
ENV HOME=/ SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt
USER 65532:65532
ARG VERSION
ARG REVISION
LABEL org.opencontainers.image.version=${VERSION} \
  org.opencontainers.image.revision=${REVISION} \
  org.opencontainers.image.licenses=Apache-2.0 \
  org.opencontainers.image.vendor=openbao-operator

FROM base AS backup-executor
LABEL org.opencontainers.image.title=backup-executor \
  org.opencontainers.image.description="Backups of OpenBao that are verified before they exist"
# Stores read the proxy variables themselves. With NODE_USE_ENV_PROXY, the AWS SDK would ask the proxy for the identity of the node.
ENTRYPOINT ["/app/node", "--no-use-env-proxy", "/app/backup-executor.mjs"]

FROM base AS openbao-operator
LABEL org.opencontainers.image.title=openbao-operator \
  org.opencontainers.image.description="Runs OpenBao clusters on Kubernetes, with verified backups"
ENTRYPOINT ["/app/node", "/app/openbao-operator.mjs"]
