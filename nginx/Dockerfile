# The image of the front: Debian's nginx, the template that boot.sh fills in too, and what watches where
# the nodes are.
#
#     docker build -t testmesh-front -f nginx/Dockerfile .
FROM debian:trixie-slim

ARG DEBIAN_FRONTEND=noninteractive
RUN apt-get update -q \
    && apt-get install -y -q --no-install-recommends nginx \
    && rm -rf /var/lib/apt/lists/* /etc/nginx/sites-enabled/* \
    && useradd --uid 1000 --user-group --no-create-home --home-dir /nonexistent --shell /usr/sbin/nologin front
COPY nginx/front.conf.in nginx/render.sh nginx/container.sh nginx/healthcheck.sh /usr/local/lib/testmesh-front/

ARG VERSION=
ARG REVISION=
LABEL org.opencontainers.image.title="testmesh-front" \
      org.opencontainers.image.description="nginx before the nodes of a testmesh" \
      org.opencontainers.image.version="$VERSION" \
      org.opencontainers.image.revision="$REVISION" \
      org.opencontainers.image.licenses="MIT"
USER 1000:1000
WORKDIR /tmp
EXPOSE 8080/tcp
# Requests that are there are answered first.
STOPSIGNAL SIGQUIT
HEALTHCHECK --interval=5s --timeout=3s --start-period=10s --retries=3 CMD ["/usr/local/lib/testmesh-front/healthcheck.sh"]
ENTRYPOINT ["/usr/local/lib/testmesh-front/container.sh"]
