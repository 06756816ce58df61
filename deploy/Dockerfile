# Container image with `kvorum` and `kvorumctl`. Build and run it from the repository root:
#
#   npm pack
#   npm install -g --prefix deploy/image ./kvorum-*.tgz \
#     @harperfast/rocksdb-js@2.15.0 @harperfast/rocksdb-js-linux-$(node -p process.arch)-glibc@2.15.0
#   docker build -t kvorum deploy
#   docker run -d --name kvorum -p 127.0.0.1:2379:2379 -v kvorum:/var/lib/kvorum kvorum
#   docker exec kvorum kvorumctl put greeting hello
#
# Tested by `pnpm test deploy image`, which runs these instructions in a fresh Debian root file system.

FROM debian:trixie-slim

RUN apt-get update \
 && apt-get install --yes --no-install-recommends nodejs \
 && rm -rf /var/lib/apt/lists/* \
 && useradd --uid 2379 --no-create-home --home-dir /nonexistent kvorum \
 && install --directory --owner kvorum --group kvorum --mode 700 /var/lib/kvorum

COPY image /usr/local

# npm leaves out the optional RocksDB binding on Node.js 20 unless it is named, so check that it is there.
RUN cd /usr/local/lib/node_modules/kvorum && node -e 'require("@harperfast/rocksdb-js")'

# Location of the V8 code cache, which speeds up startup.
ENV XDG_CACHE_HOME=/var/lib/kvorum/.cache

USER 2379:2379
WORKDIR /var/lib/kvorum
VOLUME /var/lib/kvorum
EXPOSE 2379 2380

HEALTHCHECK --interval=10s --timeout=10s --start-period=60s CMD ["kvorumctl", "endpoint", "health"]

ENTRYPOINT ["kvorum"]
# Passing any flag replaces all of these defaults. To use ETCD_* environment variables instead, add `--entrypoint kvorum`.
CMD ["--data-dir=/var/lib/kvorum/data", "--listen-client-urls=http://0.0.0.0:2379", "--advertise-client-urls=http://127.0.0.1:2379"]
