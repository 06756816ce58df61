# The image of a member, or of `kvorumctl`. From the repository's folder:
#
#   npm pack
#   npm install -g --prefix deploy/image ./kvorum-*.tgz
#   docker build -t kvorum deploy
#   docker run -d --name kvorum -p 127.0.0.1:2379:2379 -v kvorum:/var/lib/kvorum kvorum
#   docker exec kvorum kvorumctl put greeting hello
#
# `pnpm test:deploy image` shows it working: it carries out the lines below in a Debian of its own.

FROM debian:trixie-slim

RUN apt-get update \
 && apt-get install --yes --no-install-recommends nodejs \
 && rm -rf /var/lib/apt/lists/* \
 && useradd --uid 2379 --no-create-home --home-dir /nonexistent kvorum \
 && install --directory --owner kvorum --group kvorum --mode 700 /var/lib/kvorum

COPY image /usr/local

# Members keep compiled code there, to start faster.
ENV XDG_CACHE_HOME=/var/lib/kvorum/.cache

USER 2379:2379
WORKDIR /var/lib/kvorum
VOLUME /var/lib/kvorum
EXPOSE 2379 2380

HEALTHCHECK --interval=10s --timeout=10s --start-period=60s CMD ["kvorumctl", "endpoint", "health"]

ENTRYPOINT ["kvorum"]
# If you pass flags, they replace all of these. To set them by ETCD_* variables instead, add `--entrypoint kvorum`.
CMD ["--data-dir=/var/lib/kvorum/data", "--listen-client-urls=http://0.0.0.0:2379", "--advertise-client-urls=http://127.0.0.1:2379"]
