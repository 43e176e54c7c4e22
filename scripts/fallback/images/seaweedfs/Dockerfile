FROM debian:bookworm-slim AS debian

FROM localhost/openbao-operator/busybox:test
# The build of conda-forge needs the loader, though no library.
COPY --from=debian /usr/lib/*-linux-gnu/ld-linux-*.so.* /lib64/
COPY --from=debian /usr/lib/*-linux-gnu/ld-linux-*.so.* /lib/
COPY weed /usr/bin/
EXPOSE 8333
