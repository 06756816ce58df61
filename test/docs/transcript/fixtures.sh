# The clusters that the manual's examples assume. Bash reads this file in private network, mount and PID namespaces.

export HOME=$TMPDIR/home PATH=$PROGRAMS:$PATH
mkdir "$HOME" && cd "$HOME" && ln -s "$PROGRAMS" bin && ip link set lo up || return

# The test runner has already built Kvorum, and no registry can be reached.
npx() { [ "$*" = '-y pnpm@10 build' ]; }

retry() { until "$@" >/dev/null 2>&1; do sleep 0.2; done; }

# Starts one member on the default ports, with the given flags.
start_member() {
  kvorum "$@" >>member.log 2>&1 &
  member=$!
  retry kvorumctl endpoint health
}

stop_member() { kill $member && { wait $member || true; }; }
