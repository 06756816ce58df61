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
# Node.js loses the name of this script, and resets the signals that its parent ignored.
export KVORUM_STARTED_AS="${KVORUM_STARTED_AS:-$0}"
[ -r /proc/self/status ] && while read -r kvorum_field kvorum_value; do
  [ "$kvorum_field" = SigIgn: ] && export KVORUM_IGNORED_SIGNALS="$kvorum_value" && break
done </proc/self/status
# sh drops variables whose names are not identifiers, such as bash's functions, and resets three others. The commands that
# run a program pass them on, unless they would exceed the size limit of a variable.
case " $* " in *" -- "* | *" lock "* | *" lead "* | *" rwlock "* | *" semaphore "* | *" queue "* | *" barrier "* | *" shell "*)
  # bash ignores SIGQUIT in its own process, so only a child shows what a program should inherit.
  kvorum_value=$(command -p grep '^SigIgn:' /proc/self/status 2>/dev/null) && export KVORUM_IGNORED_SIGNALS="${kvorum_value##*[!0-9a-f]}"
  kvorum_value=$(LC_ALL=C command -p grep -azE '^([0-9]|[^=]*[^A-Za-z0-9_=]|(IFS|OPTIND|PWD)=)' "/proc/$$/environ" 2>/dev/null | command -p base64 2>/dev/null)
  [ "${#kvorum_value}" -lt 100000 ] && export KVORUM_ORIGINAL_VARIABLES="$kvorum_value"
  ;;
esac
# The flag keeps SIGUSR1 from opening the debugger even before the first script runs.
exec "$kvorum_lib/bin/node" --disable-sigusr1 "$kvorum_lib/bin/@SCRIPT@" "$@"
