FROM localhost/openbao-operator/busybox:test
COPY fake-gcs-server /bin/
EXPOSE 4443
ENTRYPOINT ["fake-gcs-server", "-data", "/data"]
