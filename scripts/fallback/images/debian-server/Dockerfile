# A server with the one package that the manual asks for.
FROM debian:bookworm-slim
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends libatomic1 \
 && rm -r /var/lib/apt/lists/*
