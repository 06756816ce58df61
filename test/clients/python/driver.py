"""What the Python drivers share. test/real-clients/driver.ts describes the protocol."""

import json
import sys
import threading
from urllib.parse import urlsplit

url = urlsplit(sys.argv[1])
ca_file = sys.argv[3] if len(sys.argv) > 3 else None
grpc_options = {
    "grpc.keepalive_time_ms": int(sys.argv[2]) * 1000,
    "grpc.http2.max_pings_without_data": 0,
}
_output = threading.Lock()


def say(*words):
    with _output:
        print(" ".join(words).replace("\n", " "), flush=True)


def format_kv(key, value, version, mod_revision):
    """Escapes the value, because that of a lock is binary."""
    return f"{key.decode()},{repr(value)[2:-1]},{version},{mod_revision}"


def format_message(kv):
    return format_kv(kv.key, kv.value, kv.version, kv.mod_revision)


def pairs(words):
    return zip(words[::2], words[1::2])


def describe(error):
    # The full text of a gRPC error has the server's address.
    if hasattr(error, "details"):
        return f"{error.code()}: {error.details()}"
    return f"{error!r} {getattr(error, 'detail_text', '')}"


def serve(driver, wait=lambda result: result):
    """Calls the method that each command names, with bytes as arguments."""
    for line in sys.stdin.buffer:
        command, *args = line.split()
        try:
            result = wait(getattr(driver, command.decode())(*args))
            say("ok", "" if result is None else result if isinstance(result, str) else json.dumps(result))
        except Exception as error:
            say("error", describe(error))
