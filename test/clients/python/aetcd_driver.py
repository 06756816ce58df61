"""Drives aetcd."""

import asyncio
import threading
from pathlib import Path

import aetcd
import grpc
from driver import ca_file, describe, format_message, grpc_options, pairs, say, serve, url

if ca_file is not None:
    # aetcd has no TLS option, so the driver replaces the function that opens its channel.
    credentials = grpc.ssl_channel_credentials(Path(ca_file).read_bytes())
    aetcd.rpc.insecure_channel = lambda target, options: grpc.aio.secure_channel(target, credentials, options)

client = aetcd.Client(url.hostname, url.port, options=grpc_options)


async def print_events(watch):
    try:
        async for event in watch:
            say("event", event.kind, format_message(event.kv))
    except Exception as error:
        say("lost", describe(error))


class Driver:
    watches = []

    async def put(self, key, value):
        await client.put(key, value)

    async def list(self, prefix):
        return " ".join(map(format_message, await client.get_prefix(prefix)))

    async def txn(self, key, expected, *words):
        puts = [client.transactions.put(*pair) for pair in pairs(words)]
        return (await client.transaction([client.transactions.value(key) == expected], puts, []))[0]

    async def delete(self, prefix):
        await client.delete_prefix(prefix)

    async def watch(self, prefix, revision):
        watch = await client.watch_prefix(prefix, start_revision=int(revision))
        self.watches.append(asyncio.create_task(print_events(watch)))

    async def grant(self, ttl):
        self.lease = await client.lease(int(ttl))

    async def attach(self, key, value):
        await client.put(key, value, self.lease)

    async def renew(self):
        return (await self.lease.refresh()).TTL

    async def revoke(self):
        await self.lease.revoke()

    async def lock(self, key):
        self.held = client.lock(key, ttl=600)
        assert await self.held.acquire()

    async def unlock(self):
        assert await self.held.release()


loop = asyncio.new_event_loop()
threading.Thread(target=loop.run_forever, daemon=True).start()
serve(Driver(), lambda call: asyncio.run_coroutine_threadsafe(call, loop).result())
