"""Drives OpenStack's etcd3gw, which uses the JSON gateway."""

import base64
import threading

import etcd3gw
from driver import ca_file, format_kv, pairs, say, serve, url

client = etcd3gw.client(url.hostname, url.port, protocol=url.scheme, ca_cert=ca_file)
# Otherwise REQUESTS_CA_BUNDLE would replace the CA.
client.session.trust_env = False


def encode(data):
    return base64.b64encode(data).decode()


def format_json(kv, value):
    return format_kv(kv["key"], value, kv.get("version", 0), kv["mod_revision"])


def print_events(events):
    for event in events:
        kv = event["kv"]
        say("event", event.get("type", "PUT"), format_json(kv, kv.get("value", b"")))


class Driver:
    def put(self, key, value):
        client.put(key, value)

    def list(self, prefix):
        return " ".join(format_json(kv, value) for value, kv in client.get_prefix(prefix))

    def txn(self, key, expected, *words):
        compare = {"key": encode(key), "result": "EQUAL", "target": "VALUE", "value": encode(expected)}
        puts = [{"request_put": {"key": encode(k), "value": encode(v)}} for k, v in pairs(words)]
        return client.transaction({"compare": [compare], "success": puts}).get("succeeded", False)

    def delete(self, prefix):
        client.delete_prefix(prefix)

    def watch(self, prefix, revision):
        events, _ = client.watch_prefix(prefix, start_revision=int(revision))
        threading.Thread(target=print_events, args=[events], daemon=True).start()

    def grant(self, ttl):
        self.lease = client.lease(int(ttl))

    def attach(self, key, value):
        client.put(key, value, self.lease)

    def renew(self):
        return self.lease.refresh()

    def revoke(self):
        self.lease.revoke()

    def lock(self, key):
        self.held = client.lock(key.decode().removeprefix("/locks/"), ttl=600)
        assert self.held.acquire()

    def unlock(self):
        assert self.held.release()


serve(Driver())
