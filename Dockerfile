# The image of a node: built in the first stages, run from the last.
#
#     docker build -t testmesh .
#
# PIP_INDEX_URL and the proxies' variables may be given as build arguments; what else this machine's
# network wants goes into deploy/docker/local/ (see there). Neither gets into the last stage.
FROM debian:trixie-slim AS tools

ARG DEBIAN_FRONTEND=noninteractive
COPY deps/debian.txt deps/debian-compiler.txt deps/python-cmake.txt deps/python-tools.txt /src/deps/
# Of what boot.sh installs: libraries and what compiles, not what the tests want.
RUN grep -E '^(build-essential|ca-certificates|ninja-build|pkg-config|python3|python3-(packaging|poetry-core|tomli|venv|yaml)|lib.*-dev)$' \
        /src/deps/debian.txt >/src/packages \
    && cat /src/deps/debian-compiler.txt >>/src/packages \
    && apt-get update -q \
    && xargs apt-get install -y -q --no-install-recommends </src/packages

# Debian's CMake is too old. uv installs environments several times faster than pip, which the node takes without it.
ARG PIP_INDEX_URL=
COPY deploy/docker/local /local
RUN mkdir -p /out/bin \
    && if [ -s /local/ca.crt ]; then export PIP_CERT=/local/ca.crt; fi \
    && if [ -z "$PIP_INDEX_URL" ]; then unset PIP_INDEX_URL; fi \
    && python3 -m venv /tools \
    && export PIP_QUIET=1 PIP_DISABLE_PIP_VERSION_CHECK=1 PIP_NO_CACHE_DIR=1 PIP_FIND_LINKS=/local/wheels \
    && /tools/bin/pip install -r /src/deps/python-cmake.txt && ln -s /tools/bin/cmake /usr/local/bin/ \
    && if /tools/bin/pip install -r /src/deps/python-tools.txt; \
        then cp /tools/bin/uv /out/bin/; \
        else echo "uv could not be installed: pip is used instead" >&2; fi

# A stage of its own, which BuildKit runs beside the compiler. A version that cannot be downloaded is left out.
FROM tools AS pythons
ARG TESTMESH_PYTHON_VERSIONS=
ARG UV_PYTHON_INSTALL_MIRROR=
COPY deps/pythons.sh /src/deps/
RUN mkdir -p /usr/local/lib/testmesh-pythons \
    && if [ -s /local/ca.crt ]; then \
        cat /etc/ssl/certs/ca-certificates.crt /local/ca.crt >/tmp/ca.crt && export SSL_CERT_FILE=/tmp/ca.crt; fi \
    && if [ -z "$UV_PYTHON_INSTALL_MIRROR" ]; then unset UV_PYTHON_INSTALL_MIRROR; fi \
    && TESTMESH_UV=/out/bin/uv /src/deps/pythons.sh /usr/local/lib/testmesh-pythons "$TESTMESH_PYTHON_VERSIONS"

FROM tools AS build
# By folder, so that what belongs to the last stage or to the front does not make all of it anew.
COPY CMakeLists.txt CMakePresets.json /src/
COPY cmake /src/cmake
COPY proto /src/proto
COPY loadbalance /src/loadbalance
COPY runner /src/runner
COPY cli /src/cli
COPY node /src/node
COPY docs/openapi.json /src/docs/
COPY python/testmesh/plugin/mirror/ /src/python/testmesh/plugin/mirror/
COPY python/testmesh/plugin/secrets.txt /src/python/testmesh/plugin/
COPY examples /src/examples
COPY web /src/web
ARG JOBS=
ARG REVISION=
RUN cmake -S /src -B /build -G Ninja -DCMAKE_BUILD_TYPE=RelWithDebInfo -DTESTMESH_TESTS=OFF \
        -DTESTMESH_COMMIT="$REVISION" \
    && cmake --build /build --parallel ${JOBS:-$(nproc)} --target testmesh \
    && cp /build/testmesh /out/bin/ && strip /out/bin/testmesh
# The Debian packages that have the libraries it loads, and pip if there is no uv.
RUN readelf -d /out/bin/testmesh | sed -nE 's/.*NEEDED.*\[(.*)\]/\1/p' \
        | while read -r name; do ldconfig -p | awk -v name="$name" '$1 == name { print $NF; exit }'; done \
        | while read -r file; do dpkg -S "*/$(basename "$(readlink -f "$file")")"; done \
        | grep -v '^diversion ' | cut -d: -f1 | sort -u >/out/packages \
    && if [ ! -x /out/bin/uv ]; then echo python3-pip >>/out/packages; fi && cat /out/packages

FROM debian:trixie-slim

ARG DEBIAN_FRONTEND=noninteractive
COPY --from=build /out/packages /tmp/packages
# tini is process 1: of a sandbox that ends something may be left for it to reap. The compilers and headers are
# for C extensions and stress tests.
RUN apt-get update -q \
    && xargs apt-get install -y -q --no-install-recommends \
        bubblewrap ca-certificates g++ gcc make python3 python3-dev python3-venv tini </tmp/packages \
    && { apt-get install -y -q --no-install-recommends python3-tk || echo "tkinter could not be installed" >&2; } \
    && rm -rf /var/lib/apt/lists/* /tmp/packages \
    && useradd --uid 1000 --user-group --no-create-home --home-dir /var/lib/testmesh --shell /usr/sbin/nologin testmesh \
    && install -d -o testmesh -g testmesh -m 0700 /var/lib/testmesh /var/lib/testmesh-secrets
COPY --from=pythons /usr/local/lib/testmesh-pythons /usr/local/lib/testmesh-pythons
COPY --from=build /out/bin/ /usr/local/bin/
COPY deploy/docker/entrypoint.sh deploy/docker/healthcheck.sh /usr/local/lib/testmesh/

ARG VERSION=
ARG REVISION=
LABEL org.opencontainers.image.title="testmesh" \
      org.opencontainers.image.description="A node that runs Python test suites in sandboxes and gives marks" \
      org.opencontainers.image.version="$VERSION" \
      org.opencontainers.image.revision="$REVISION" \
      org.opencontainers.image.licenses="MIT"
ENV LANG=C.UTF-8 \
    PATH=$PATH:/usr/local/lib/testmesh-pythons/bin \
    TESTMESH_OPERATOR_TOKEN_FILE=/var/lib/testmesh/operator.token
USER 1000:1000
WORKDIR /var/lib/testmesh
# What runs is finished first: --drain-timeout, and somewhat more before the engine loses patience.
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=5s --timeout=3s --start-period=60s --retries=3 CMD ["/usr/local/lib/testmesh/healthcheck.sh"]
ENTRYPOINT ["tini", "--", "/usr/local/lib/testmesh/entrypoint.sh"]
CMD ["node"]
