# Like Alpine: a shell, its small tools and the public CAs. No bash, no GNU tools, and /bin is not /usr/bin.
FROM debian:bookworm-slim AS debian
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends busybox-static ca-certificates \
 && mkdir /tiny && cd /tiny \
 && mkdir --parents bin sbin usr/bin usr/sbin etc/ssl/certs root \
 && mkdir --mode=1777 tmp \
 && cp /bin/busybox bin/ \
 && for tool in $(busybox --list-full); do [ -e "$tool" ] || ln --symbolic /bin/busybox "$tool"; done \
 && cp /etc/ssl/certs/ca-certificates.crt etc/ssl/certs/ \
 && echo root:x:0:0::/root:/bin/sh >etc/passwd \
 && echo root:x:0: >etc/group

FROM scratch
COPY --from=debian /tiny/ /
CMD ["sh"]
