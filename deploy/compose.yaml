# A three-member cluster on a single host, for evaluation. It does not survive a host failure. Run from the
# repository root:
#
#   docker build -f deploy/Dockerfile -t kvorum .
#   docker compose -p kvorum -f deploy/compose.yaml up -d --wait
#   kvorumctl --endpoints 127.0.0.1:12379,127.0.0.1:22379,127.0.0.1:32379 endpoint status -w table
#
# Tested by `pnpm test vm docker`.

x-settings: &settings
  ETCD_DATA_DIR: /var/lib/kvorum/data
  ETCD_LISTEN_CLIENT_URLS: http://0.0.0.0:2379
  ETCD_LISTEN_PEER_URLS: http://0.0.0.0:2380
  ETCD_INITIAL_CLUSTER: m1=http://m1:2380,m2=http://m2:2380,m3=http://m3:2380
  ETCD_AUTO_COMPACTION_RETENTION: 1h

x-member: &member
  image: kvorum
  # Setting the entrypoint clears the image's default flags, which would conflict with the environment variables.
  # An empty `command` does not clear them.
  entrypoint: [kvorum]
  restart: unless-stopped

services:
  m1:
    <<: *member
    environment:
      <<: *settings
      ETCD_NAME: m1
      ETCD_ADVERTISE_CLIENT_URLS: http://m1:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://m1:2380
    ports: ["127.0.0.1:12379:2379"]
    volumes: ["m1:/var/lib/kvorum"]

  m2:
    <<: *member
    environment:
      <<: *settings
      ETCD_NAME: m2
      ETCD_ADVERTISE_CLIENT_URLS: http://m2:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://m2:2380
    ports: ["127.0.0.1:22379:2379"]
    volumes: ["m2:/var/lib/kvorum"]

  m3:
    <<: *member
    environment:
      <<: *settings
      ETCD_NAME: m3
      ETCD_ADVERTISE_CLIENT_URLS: http://m3:2379
      ETCD_INITIAL_ADVERTISE_PEER_URLS: http://m3:2380
    ports: ["127.0.0.1:32379:2379"]
    volumes: ["m3:/var/lib/kvorum"]

volumes:
  m1:
  m2:
  m3:
