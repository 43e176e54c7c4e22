FROM debian:bookworm-slim AS debian

FROM scratch
# Some builds of conda-forge need the loader, though no library.
COPY --from=debian /usr/lib/*-linux-gnu/ld-linux-*.so.* /lib64/
COPY --from=debian /usr/lib/*-linux-gnu/ld-linux-*.so.* /lib/
COPY kube-apiserver /usr/local/bin/
