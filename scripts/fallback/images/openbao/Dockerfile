# Program, user and folders are where the published image of the chart's default has them, whatever the version.
FROM localhost/openbao-operator/busybox:test
COPY bao /usr/bin/
RUN echo openbao:x:100:1000::/home/openbao:/sbin/nologin >>/etc/passwd \
 && echo openbao:x:1000: >>/etc/group \
 && mkdir -p /home/openbao /openbao/config /openbao/file /openbao/logs \
 && chown -R openbao:openbao /home/openbao /openbao \
 && ln -s /usr/bin/bao /usr/bin/vault
EXPOSE 8200
USER openbao
