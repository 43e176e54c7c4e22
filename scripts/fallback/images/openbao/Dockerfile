FROM localhost/openbao-operator/busybox:test
# The user, its numbers and its folders are those of the published image.
RUN echo openbao:x:100:1000::/home/openbao:/sbin/nologin >>/etc/passwd \
 && echo openbao:x:1000: >>/etc/group \
 && mkdir -p /openbao/config /openbao/file /openbao/logs \
 && chown -R openbao:openbao /openbao
COPY bao /bin/
EXPOSE 8200
