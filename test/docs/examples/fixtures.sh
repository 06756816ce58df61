# The files, programs and states that the examples of the help assume. Bash reads this after transcript/fixtures.sh.

# The hosts' shells inherit the functions.
set -a
AWS_EC2_METADATA_DISABLED=true EDITOR=code
export -f create_age_key join_host
install_ssh || return
mkdir -p "$TMPDIR"/{mnt/backups,mnt/old-disk,tmp,usr/local/bin}

# These stand in for the reader's programs, which only receive their arguments.
for program in npm docker reboot systemctl; do ln -s /bin/echo "$TMPDIR/ssh/$program" || return; done
printf '#!/bin/bash\necho edited >>"${@: -1}"\n' >"$TMPDIR/ssh/code"
chmod +x "$TMPDIR/ssh/code"

add_files() {
  for program in {nightly,backup,migrate,start,load,work,fetch,worker}.sh server scheduler; do ln -s /bin/true $program; done
  echo 'debug: false' >config.yaml
  echo '{}' >job.json
  echo PORT=8080 >.env
  create_age_key
  cp backup.key key.txt
}

detach() { setsid "$@" >>detached.log 2>&1 </dev/null & }

# Installs the shipped configuration file everywhere, and starts separate clusters at 10.0.0.1 and 10.0.0.9.
start_single_members() {
  install_hosts && on m5 'ip address add 10.0.0.9/24 dev eth0' || return
  for n in 1 2 3 4 5; do on m$n 'cp deploy/kvorum.conf.yml /etc/kvorum/'; done
  on m1 'serve_at 10.0.0.1' && on m5 'serve_at 10.0.0.9'
}

serve_at() {
  printf 'name: m1\nlisten-client-urls: http://0.0.0.0:2379\nadvertise-client-urls: http://%s:2379\n' $1 >>/etc/kvorum/kvorum.conf.yml
  systemctl start kvorum
}

# The file `earlier` gets a time at which all these keys existed.
add_keys() {
  for key in /app/{name,db/password,secrets/token} /registry/pods/web /staging/name; do kvorumctl put $key old; done
  date +%FT%T.%3NZ >earlier
  kvorumctl put /app/name new
}

reach_revision() {
  node --input-type=module -e '
    const request = { method: "POST", body: JSON.stringify({ key: btoa("counter") }) };
    for (let i = 0; i < process.argv[1]; i++) await (await fetch("http://127.0.0.1:2379/v3/kv/put", request)).text();' $1
}

add_batch_user() {
  ip address add 10.0.0.7/32 dev lo
  kvorumctl --user root:secret user add batch:secret
  kvorumctl --user root:secret user grant-role batch root
  detach kvorumctl --endpoints 10.0.0.7:2379 --user batch:secret watch /app/name
}

connect_batch_user() {
  export ETCDCTL_USER=root:secret
  until kvorumctl client list user batch | grep -o -m1 'm1/[0-9]*' >id; do :; done
}

id_of() { kvorumctl member list | awk -F ', ' -v name=$1 '$3 == name { print $1 }'; }

start_m4() {
  sed '/^initial-cluster:/!{s/m1/m4/;s/10.0.0.1/10.0.0.4/};/^initial-cluster:/s|$|,m4=http://10.0.0.4:2380|' /etc/kvorum/kvorum.conf.yml |
    on m4 '(cat; echo initial-cluster-state: existing) >/etc/kvorum/kvorum.conf.yml; systemctl start kvorum'
}

# Leaves m1 and m2 running, as two of four voters.
lose_quorum() {
  kvorumctl member add m5 --peer-urls http://10.0.0.5:2380 --if-not-exists
  on m3 'systemctl stop kvorum'
  for n in 1 2; do
    until kvorumctl endpoint status --endpoints 10.0.0.$n:2379 | grep 'no leader'; do :; done
  done
}

mount_old_disk() {
  systemctl stop kvorum
  on m2 'systemctl stop kvorum; cp -a /var/lib/kvorum/data "$TMPDIR/mnt/old-disk/m2"'
}

prepare_certificates() {
  kvorumctl user add app --no-password
  kvorumctl user add ops:secret
  kvorumctl user grant-role ops root
  kvorumctl cert issue ops
  openssl req -new -newkey rsa:2048 -nodes -subj /CN=app -keyout csr-key.pem -out app.csr
}

# Starts the host $1 with the token that the running example prints.
join_from_screen() {
  retry grep 'kvorum1_.* --' "$SCREEN"
  echo "ETCD_JOIN=$(grep -o -m1 'kvorum1_[^ ]*' "$SCREEN")" |
    on $1 'cat >/etc/kvorum/join.env; systemctl start kvorum; rm /etc/kvorum/join.env'
}
set +a
