#!/bin/sh
# The maintainer scripts of the .deb and the .rpm. The build appends a call to one of the last three functions.
#
# A member loads workers, libraries and native modules long after it starts, so its files must outlive an upgrade.
# Programs therefore run from a copy of lib, made of hard links, that the package manager does not know.
set -eu

home=/usr/lib/kvorum
config=/etc/kvorum/kvorum.conf.yml

has_systemd() {
  [ -d /run/systemd/system ]
}

# dpkg passes a word, and rpm the number of versions that remain installed.
is_removal() {
  case "$1" in
    remove | purge | 0) return 0 ;;
    *) return 1 ;;
  esac
}

# Deletes the copies from which no process runs, except those in the arguments.
prune_copies() {
  # BusyBox's readlink takes only one file.
  running=$(ls -l /proc/[0-9]*/exe 2>/dev/null || true)
  for copy in "$home"/lib.??????; do
    case "$running $* " in
      *"$copy/bin/node"* | *" $copy "*) ;;
      *) rm -rf "$copy" ;;
    esac
  done
}

after_install() {
  previous=$(readlink "$home/lib-current" || true)
  new=$(mktemp -d "$home/lib.XXXXXX")
  cp -al "$home/lib/." "$new"
  chmod 755 "$new"
  # Users who cannot write a code cache read this one.
  "$new/bin/node" "$new/dist/warm-cache.cjs" || true
  ln -sfn "$new" "$home/lib-next"
  mv -T "$home/lib-next" "$home/lib-current"
  # A launcher may have just resolved the previous copy.
  prune_copies "$new" "$previous"

  # The package does not own the configuration, so that an upgrade asks nothing and a purge keeps it.
  if [ ! -e "$config" ] && [ ! -L "$config" ]; then
    [ -d "${config%/*}" ] || install -d -m 755 "${config%/*}"
    install -m 644 "$home/kvorum.conf.yml" "$config"
  fi
  if has_systemd; then systemctl daemon-reload || true; fi
}

before_remove() {
  is_removal "$1" || return 0
  if has_systemd; then
    # A unit in /etc belongs to the operator, and may run another installation.
    for unit in kvorum-snapshot.timer kvorum.service; do
      case "$(systemctl show --property=FragmentPath --value "$unit")" in
        /usr/lib/* | /lib/*) systemctl disable --now "$unit" ;;
      esac
    done
  fi
  rm -f "$home/lib-current"
  prune_copies
}

after_remove() {
  is_removal "$1" || return 0
  prune_copies
  for copy in "$home"/lib.??????; do
    if [ -d "$copy" ]; then
      echo "Kvorum is still running from $copy, and cannot start again; delete that directory once it has stopped." >&2
    fi
  done
  rmdir "$home" 2>/dev/null || true
  if has_systemd; then systemctl daemon-reload || true; fi
}
