/** A shell that terminates a program's processes if this process is killed and cannot clean up. */
import { spawn } from "node:child_process";

/**
 * Each line of stdin lists the program's processes, and its process group as a negative number. EOF occurs when the parent
 * dies. `extend` adds the members of the group, and the children that have started since the last line. SIGTERM then
 * leaves out the group, so that no process receives it twice. Processes that exit are forgotten, because their IDs may be reused.
 * `kill -NAME` is the one form in which every shell accepts a group: dash needs `--` after `-s NAME`, and BusyBox rejects it.
 */
export const WATCHDOG_SCRIPT: string = `
extend() {
  before=$targets
  for file in /proc/[0-9]*/stat; do
    read -r stat <"$file" || continue
    set -- \${stat%% *} \${stat##*) }
    case " $targets " in *" $1 "*) ;; *" \${3:-none} "* | *" -$4 "*) targets="$targets $1" ;; esac
  done
  [ "$targets" = "$before" ] || extend
}
while read -r line; do targets=$line; done
[ "$2" = group ] || extend
[ "$2" = group ] || case $targets in -*" "*) group=\${targets%% *} targets=\${targets#* } ;; esac
kill -TERM $targets
targets="$group $targets" left=$1
while [ "$left" -gt 0 ]; do
  sleep 1
  left=$((left - 1)) running=
  for each in $targets; do kill -0 "$each" && running="$running $each"; done
  targets=$running
done
[ "$2" = group ] || extend
kill -KILL $targets`;

export interface Watchdog {
  setTargets(targets: readonly number[]): void;
  stop(): void;
}

export function startWatchdog(graceMs: number, hasProcessTable: boolean): Watchdog {
  const args = [String(Math.ceil(graceMs / 1000)), hasProcessTable ? "tree" : "group"];
  const shell = spawn("/bin/sh", ["-c", WATCHDOG_SCRIPT, "guard", ...args], {
    // The user's PATH may lack `sleep`.
    env: { PATH: `/usr/bin:/bin:${process.env["PATH"] ?? ""}` },
    stdio: ["pipe", "ignore", "ignore"],
    detached: true, // otherwise Ctrl-C in a terminal would also kill it
  });
  // Without a shell, the program runs without a watchdog.
  shell.on("error", () => undefined);
  shell.stdin.on("error", () => undefined);
  let lastLine = "";
  return {
    setTargets: (targets) => {
      const line = `${targets.join(" ")}\n`;
      if (line !== lastLine) shell.stdin.write(line);
      lastLine = line;
    },
    stop: () => void shell.kill("SIGKILL"),
  };
}
