# Container image with `kvorum` and `kvorumctl`. Build and run it from the repository root:
#
#   docker build -f deploy/Dockerfile -t kvorum .
#   docker run -d --name kvorum -v kvorum:/var/lib/kvorum kvorum
#   docker exec kvorum kvorumctl put greeting hello
#
# The member has neither TLS nor auth, so it listens only inside its container. docs/getting-started/install.md shows
# how to reach it from outside.
#
# The target `etcd` replaces etcd's image in kubeadm and other launchers (docs/guides/kubernetes.md):
#
#   docker build -f deploy/Dockerfile --target etcd -t kvorum-etcd .
#
# To use the archives in release/ instead of the sources, add these arguments. If the base image has CA certificates
# and libatomic, that build needs no network:
#
#   --build-arg FROM_RELEASE=1 --build-arg BUILD_IMAGE=debian:trixie-slim
#
# Tested by `pnpm test deploy image`, which runs these instructions in a fresh Debian root file system.

# A Debian or Ubuntu image. Another one needs glibc, libstdc++, libatomic, CA certificates, coreutils and useradd.
ARG BASE_IMAGE=debian:trixie-slim
# A build from the sources ships this image's Node.js.
ARG BUILD_IMAGE=node:26-trixie-slim

FROM ${BUILD_IMAGE} AS build

ARG FROM_RELEASE=
WORKDIR /src
COPY . /src

RUN if [ -z "$FROM_RELEASE" ]; then \
      rm -rf release \
      && npx -y pnpm@12 install --frozen-lockfile \
      && SOURCE_DATE_EPOCH=$(date +%s) npx -y pnpm@12 build archive /usr/local release; \
    fi

RUN arch=$(uname -m | sed 's/x86_64/x64/; s/aarch64/arm64/') \
 && mkdir -p /out/bin /out/lib/kvorum \
 && tar -xzf release/kvorum-*-linux-"$arch".tar.gz -C /out/lib/kvorum --strip-components=1 \
 && ln -s ../lib/kvorum/bin/kvorum ../lib/kvorum/bin/kvorumctl ../lib/kvorum/lib/bin/node /out/bin

FROM ${BASE_IMAGE} AS base

# HTTPS to a hosted S3 service needs CA certificates, and Node.js needs libatomic.
RUN [ -e /etc/ssl/certs/ca-certificates.crt ] && ldconfig -p | grep -qF libatomic.so.1 || { apt-get update \
 && apt-get install --yes --no-install-recommends ca-certificates libatomic1 \
 && rm -rf /var/lib/apt/lists/*; }

FROM base AS installed

COPY --from=build /out /usr/local

# Node.js would otherwise ignore certificates that a derived image adds to the system's store.
ENV NODE_USE_SYSTEM_CA=1

# RocksDB needs newer system libraries than Node.js does.
RUN cd /usr/local/lib/kvorum/lib && node -e 'require("@harperfast/rocksdb-js")'

# Like etcd's image, this one runs as root and has no entrypoint, volume or health check.
FROM installed AS etcd

RUN kvorumctl drop-in install /usr/local/bin

# Launchers provide no writable cache directory, so one run stores the V8 code cache in the package. It shortens every
# start, including that of each exec probe. Unix sockets cannot collide with the ports of a concurrent build.
RUN mkdir /tmp/warm && cd /tmp/warm \
 && { etcd --log-level=error --listen-peer-urls=unix://peer:0 \
        --listen-client-urls=unix://client:0 --advertise-client-urls=unix://client:0 & } \
 && timeout 120 sh -c 'until [ -S client:0 ]; do sleep 1; done' \
 && etcdctl --endpoints=unix://client:0 --command-timeout=60s endpoint health \
 && kill $! && { wait; rm -r /tmp/warm; }

WORKDIR /var/lib/etcd
EXPOSE 2379 2380

CMD ["/usr/local/bin/etcd"]

# The last stage is the default target.
FROM installed AS kvorum

RUN useradd --uid 2379 --no-create-home --home-dir /nonexistent kvorum \
 && install --directory --owner kvorum --group kvorum --mode 700 /var/lib/kvorum

# Location of the V8 code cache, which speeds up startup.
ENV XDG_CACHE_HOME=/var/lib/kvorum/.cache

USER 2379:2379
WORKDIR /var/lib/kvorum
VOLUME /var/lib/kvorum
EXPOSE 2379 2380

HEALTHCHECK --interval=10s --timeout=10s --start-period=60s CMD ["kvorumctl", "endpoint", "health"]

ENTRYPOINT ["kvorum"]
# Passing any flag replaces all of these defaults. To use ETCD_* environment variables instead, add `--entrypoint kvorum`.
CMD ["--data-dir=/var/lib/kvorum/data", "--listen-client-urls=http://127.0.0.1:2379", "--advertise-client-urls=http://127.0.0.1:2379"]
