FROM localhost/openbao-operator/debian-server:test AS debian

FROM localhost/openbao-operator/busybox:test
# The libraries that Node needs.
COPY --from=debian /usr/lib/*-linux-gnu/ld-linux-*.so.* /lib64/
COPY --from=debian /usr/lib/*-linux-gnu/ld-linux-*.so.* /usr/lib/*-linux-gnu/lib[cm].so.6 /usr/lib/*-linux-gnu/libdl.so.2 \
  /usr/lib/*-linux-gnu/libpthread.so.0 /usr/lib/*-linux-gnu/libgcc_s.so.1 /usr/lib/*-linux-gnu/libstdc++.so.6 \
  /usr/lib/*-linux-gnu/libatomic.so.1 /lib/
COPY node azurite-blob /usr/local/bin/
EXPOSE 10000
CMD ["azurite-blob", "--blobHost", "0.0.0.0", "--location", "/data"]
