# The clusters that the manual's examples assume. Bash reads this file in private network, mount and PID namespaces.

# An example mounts over /srv, which may contain the checkout, so the examples reach that by another path.
mkdir "$TMPDIR/checkout" && mount --rbind "$CHECKOUT" "$TMPDIR/checkout" || return
PROGRAMS=${PROGRAMS/#"$CHECKOUT/"/$TMPDIR/checkout/} PATH=${PATH//"$CHECKOUT/"/$TMPDIR/checkout/} CHECKOUT=$TMPDIR/checkout

export HOME=$TMPDIR/home PATH=$PROGRAMS:$PATH
mkdir "$HOME" && cd "$HOME" && ln -s "$PROGRAMS" bin && ip link set lo up || return

# The test runner has already built Kvorum, and no registry can be reached.
npx() { [ "$*" = '-y pnpm@12 build' ]; }

retry() { until "$@" >/dev/null 2>&1; do sleep 0.2; done; }

# Starts one member on the default ports, with the given flags.
start_member() {
  kvorum "$@" >>member.log 2>&1 &
  member=$!
  retry kvorumctl endpoint health
}

stop_member() { kill $member && { wait $member || true; }; }

# Creates the hosts m1 to m5 at 10.0.0.1 to 10.0.0.5, each with its own /etc, /var/lib and home directory.
start_hosts() {
  mkdir "$TMPDIR/hosts" && mount -t tmpfs tmpfs "$TMPDIR/hosts" && ip link add br0 up type bridge || return
  for n in 1 2 3 4 5; do
    local host=$TMPDIR/hosts/m$n
    mkdir -p "$host/home" && ln -s "$CHECKOUT/deploy" "$host/home/deploy" || return
    unshare --net --mount --uts sh -c 'echo $$ >"$0/pid"; exec sleep infinity' "$host" &
    retry test -s "$host/pid"
    ip link add veth$n up master br0 type veth peer name eth0 netns $! && on m$n "set_up_host $n" || return
  done
}

set_up_host() {
  for dir in etc var/lib; do
    mkdir -p "$HOST/upper/$dir" "$HOST/work/$dir"
    mount -t overlay -o "lowerdir=/$dir,upperdir=$HOST/upper/$dir,workdir=$HOST/work/$dir" overlay /$dir
  done
  mkdir -p /etc/systemd/system
  echo m$1 >/proc/sys/kernel/hostname
  ip address add 10.0.0.$1/24 dev eth0
  for device in lo eth0; do ip link set $device up; done
}

on() {
  local host=$TMPDIR/hosts/$1
  HOST=$host HOME=$host/home nsenter --target "$(cat "$host/pid")" --net --mount --uts bash -ec "cd; $2"
}

is_active() { [ -s "$HOST/service.pid" ] && [ -e "/proc/$(cat "$HOST/service.pid")/cwd" ]; }

# Stands in for systemd: it runs the unit's command, and waits for readiness as Type=notify does.
systemctl() {
  case $1 in stop | disable | restart)
    ! is_active || kill "$(cat "$HOST/service.pid")" || ! is_active
    retry test ! -e "/proc/$(cat "$HOST/service.pid")/cwd" ;;
  esac
  case $1 in start | enable | restart)
    ! is_active || return 0
    mkdir -p /var/lib/kvorum
    : >"$HOST/service.log"
    setsid env $(cat /etc/kvorum/join.env 2>/dev/null) $(sed -n 's/^ExecStart=//p' /etc/systemd/system/kvorum.service) \
      >>"$HOST/service.log" 2>&1 &
    echo $! >"$HOST/service.pid"
    until [[ $* == *--no-block* ]] || grep -q 'ready to serve client requests' "$HOST/service.log"; do
      kill -0 $! || { cat "$HOST/service.log" && return 1; }
      sleep 0.2
    done ;;
  esac
}

scp() { cp "$1" "$TMPDIR/hosts/${2%:}/home/"; }

export -f is_active on retry scp set_up_host systemctl

# Prints the first block of the language $2 in the page $1.
first_block() { awk -v fence="\`\`\`$2" 'on && /^```/ { exit } on; $0 == fence { on = 1 }' "$CHECKOUT/docs/$1"; }

install_hosts() {
  start_hosts || return
  local steps
  steps=$(sed -n '/^install -D .* deploy/,/daemon-reload$/p' "$CHECKOUT/docs/getting-started/install.md")
  for n in 1 2 3 4 5; do on m$n "$steps" || return; done
}

# Gives m1 to m3 the configuration file that the page $1 shows for m1.
configure_hosts() {
  install_hosts || return
  for n in 1 2 3; do
    first_block "${1:-guides/configuration.md}" yaml | sed "/m1.*m2.*m3/!{s/m1/m$n/;s/10.0.0.1/10.0.0.$n/}" |
      on m$n 'cat >/etc/kvorum/kvorum.conf.yml'
  done
}

# Installs stand-ins for ssh and sudo on the hosts. A command that kvorumctl starts cannot be a shell function.
install_ssh() {
  mkdir "$TMPDIR/ssh" && PATH=$TMPDIR/ssh:$PATH || return
  printf '#!/bin/bash\non "m${1##*[.m]}" "${*:2}"\n' >"$TMPDIR/ssh/ssh"
  printf '#!/bin/bash\n"$@"\n' >"$TMPDIR/ssh/sudo"
  chmod +x "$TMPDIR"/ssh/*
}

# Stands in for the unpacked archives of these releases on m3. All have this checkout's programs, but their units differ.
unpack_archives() {
  on m3 'for dir in opt usr/local/bin; do
      mkdir -p "$HOST"/{upper,work}/$dir
      mount -t overlay -o "lowerdir=/$dir,upperdir=$HOST/upper/$dir,workdir=$HOST/work/$dir" overlay /$dir
    done' || return
  for release; do
    on m3 "mkdir /opt/kvorum-$release-linux-x64; cd /opt/kvorum-$release-linux-x64; ln -s '$PROGRAMS' bin
      cp ~/deploy/kvorum*.{service,timer} .; sed -i '1i # $release' kvorum*" || return
  done
}

# Checks that the links and units of the host $1 are those of the release $2.
has_release() {
  on $1 "cd /opt/kvorum-$2-linux-x64; test \$(readlink /usr/local/bin/kvorum) = \$PWD/bin/kvorum
    for unit in kvorum*; do cmp \$unit /etc/systemd/system/\$unit; done"
}

wait_for_members() { on m1 'for m in m1 m2 m3; do kvorumctl member wait $m; done'; }

# The cluster of guides/configuration.md.
start_plain_cluster() {
  configure_hosts || return
  for m in m1 m2 m3; do on $m 'systemctl start --no-block kvorum'; done
  wait_for_members
}

join_host() {
  on m1 "kvorumctl member invite --name $1 -o template='ETCD_JOIN={{.token}}'" |
    on $1 'cat >/etc/kvorum/join.env; systemctl start kvorum; rm /etc/kvorum/join.env' &&
    on m1 "kvorumctl member wait $1"
}

# The cluster of guides/secure.md.
start_secure_cluster() {
  install_hosts && on m1 'kvorum init --name m1; systemctl start kvorum' && join_host m2 && join_host m3 &&
    on m1 'kvorumctl cert add-signer m2'
}

# Stands in for an operator's CA. Each member gets its files in /etc/kvorum, and m1 gets root's in its home directory.
create_own_certificates() {
  create_certificate ca -addext basicConstraints=critical,CA:TRUE -addext keyUsage=keyCertSign,cRLSign &&
    create_certificate root -CA ca.pem -CAkey ca-key.pem -addext extendedKeyUsage=clientAuth &&
    on m1 "cp '$PWD'/{ca,root,root-key}.pem ." || return
  for n in 1 2 3; do
    create_certificate m$n -CA ca.pem -CAkey ca-key.pem -addext extendedKeyUsage=serverAuth,clientAuth \
      -addext subjectAltName=IP:10.0.0.$n && on m$n "cp '$PWD'/{ca,m$n,m$n-key}.pem /etc/kvorum" || return
  done
}

create_certificate() {
  openssl req -config /dev/null -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 730 \
    -subj /CN=$1 -out $1.pem -keyout $1-key.pem "${@:2}"
}

# Stands in for age-keygen.
create_age_key() {
  (cd "$CHECKOUT/packages/server" && node --input-type=module -e '
    import { generateIdentity, identityToRecipient } from "age-encryption";
    const identity = await generateIdentity();
    console.log(`# ${await identityToRecipient(identity)}\n${identity}`);') >backup.key &&
    sed -n 's/^# //p' backup.key >backup.pub
}

# Runs a Go client of the secure cluster on m4, as the user app. A context there caches the cluster ID.
start_informer() {
  on m1 'kvorumctl role add app; kvorumctl role grant-permission app read /app/ --prefix
    kvorumctl user add app --no-password; kvorumctl user grant-role app app
    kvorumctl cert issue app --output-dir "$TMPDIR/hosts/m4/home"; kvorumctl put /app/a saved' || return
  on m4 'kvorumctl context add app --cacert ca.pem --cert app.pem --key app-key.pem \
      --endpoints https://10.0.0.1:2379,https://10.0.0.2:2379,https://10.0.0.3:2379
    for _ in 1 2 3; do kvorumctl --context app get /app/a; done' || return
  on m4 '"$CHECKOUT/test/clients/go/bin/informer" -cacert ca.pem -cert app.pem -key app-key.pem \
    -endpoints https://10.0.0.1:2379,https://10.0.0.2:2379,https://10.0.0.3:2379 /app/' >informer.log 2>&1 &
  wait_for_informer 'listed saved'
}

# Waits until that client has printed exactly these lines, which commas separate.
wait_for_informer() {
  for _ in {1..600}; do
    [ "$(paste -sd, informer.log)" != "$1" ] || return 0
    sleep 0.2
  done
  cat informer.log && return 1
}

# Kills the members, and deletes their data and the admin's files.
destroy_cluster() {
  for m in m1 m2 m3; do
    on $m 'pid=$(cat "$HOST/service.pid"); kill -9 -- -$pid; retry test ! -e /proc/$pid/cwd
      rm -rf /var/lib/kvorum .config .cache' || return
  done
}

# Runs application.js on m5 with these arguments, and waits for its first write.
start_application() {
  on m5 "echo \$\$ >pid; exec node \"\$CHECKOUT/test/docs/transcript/application.js\" ${*:-http://10.0.0.1:2379}" \
    >>application.log 2>&1 &
  application=$!
  retry eval 'grep -q "^ok /app/$(on m5 "cat pid")-" application.log'
}

stop_application() { on m5 'kill $(cat pid); rm pid' && wait $application; }

secure_application() { stop_application && start_application "${1:-https://10.0.0.1:2379}" "$TMPDIR/hosts/m1/home/app-tls"; }
