"""Runs a program under a seccomp filter: seccomp-exec.py POLICY PROGRAM [ARGUMENT ...]

POLICY is JSON with the allowed system calls, the allowed address families, and the error of all other calls.
Without an error, they kill the process.
"""
import ctypes
import errno
import json
import os
import socket
import sys

ALLOW, KILL, ERRNO, EQUAL, AF_MAX = 0x7FFF0000, 0x80000000, 0x00050000, 4, 46


class Comparison(ctypes.Structure):
    _fields_ = [("arg", ctypes.c_uint), ("op", ctypes.c_int), ("a", ctypes.c_uint64), ("b", ctypes.c_uint64)]


seccomp = ctypes.CDLL("libseccomp.so.2")
seccomp.seccomp_init.restype = ctypes.c_void_p


def install(default, rules):
    context = ctypes.c_void_p(seccomp.seccomp_init(default))
    for action, call, comparisons in rules:
        number = seccomp.seccomp_syscall_resolve_name(call.encode())
        if number < 0:
            continue  # The call belongs to another architecture.
        array = (Comparison * len(comparisons))(*comparisons)
        if seccomp.seccomp_rule_add_array(context, action, number, len(array), array) != 0:
            sys.exit(f"cannot add a rule for {call}")
    if seccomp.seccomp_load(context) != 0:
        sys.exit("cannot load a seccomp filter")


policy = json.loads(sys.argv[1])
denied = set(range(AF_MAX)) - {getattr(socket, name) for name in policy["families"]}
install(ALLOW, [(ERRNO | errno.EAFNOSUPPORT, "socket", [Comparison(0, EQUAL, family)]) for family in denied])
denial = ERRNO | getattr(errno, policy["error"]) if "error" in policy else KILL
install(denial, [(ALLOW, call, []) for call in policy["calls"]])
os.execvp(sys.argv[2], sys.argv[2:])
