#!/bin/sh
# Runs a program of Kvorum on the Node.js runtime that comes with it. A symbolic link to this file works; a copy does not.
kvorum_lib=$(command -p readlink -f -- "$0") || exit 1
kvorum_lib=${kvorum_lib%/*/*}/lib
# The .deb and the .rpm keep a copy of lib that an upgrade does not replace.
if [ -d "$kvorum_lib-current" ]; then
  kvorum_lib=$(command -p readlink -f -- "$kvorum_lib-current") || exit 1
fi
if [ ! -x "$kvorum_lib/bin/node" ]; then
  echo "$0: cannot run $kvorum_lib/bin/node; unpack the whole archive, and link to its programs instead of copying them" >&2
  exit 1
fi
exec "$kvorum_lib/bin/node" "$kvorum_lib/bin/@SCRIPT@" "$@"
