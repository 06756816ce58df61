"""Drives python-etcd3."""

import etcd3
from driver import ca_file, describe, format_kv, format_message, grpc_options, pairs, say, serve, url

client = etcd3.client(url.hostname, url.port, ca_cert=ca_file, grpc_options=grpc_options.items())


def print_events(response):
    if isinstance(response, Exception):
        return say("lost", describe(response))
    for event in response.events:
        kind = "DELETE" if isinstance(event, etcd3.events.DeleteEvent) else "PUT"
        say("event", kind, format_message(event))


class Driver:
    def put(self, key, value):
        client.put(key, value)

    def list(self, prefix):
        found = client.get_prefix(prefix)
        return " ".join(format_kv(kv.key, value, kv.version, kv.mod_revision) for value, kv in found)

    def txn(self, key, expected, *words):
        puts = [client.transactions.put(*pair) for pair in pairs(words)]
        return client.transaction([client.transactions.value(key) == expected], puts, [])[0]

    def delete(self, prefix):
        client.delete_prefix(prefix)

    def watch(self, prefix, revision):
        client.add_watch_prefix_callback(prefix, print_events, start_revision=int(revision))

    def grant(self, ttl):
        self.lease = client.lease(int(ttl))

    def attach(self, key, value):
        client.put(key, value, self.lease)

    def renew(self):
        return self.lease.refresh()[0].TTL

    def revoke(self):
        self.lease.revoke()

    def lock(self, key):
        self.held = client.lock(key.decode().removeprefix("/locks/"), ttl=600)
        assert self.held.acquire()

    def unlock(self):
        assert self.held.release()


serve(Driver())
