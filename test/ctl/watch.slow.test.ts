import { compare, type Step } from "./compare-with-etcdctl.ts";

const line = (text: string, options: Partial<Step> = {}): Step => ({
  args: text.split(" "),
  ...options,
});
/** A command that stops the watch after the first event. */
const exitAfterFirstEvent = ["--", "sh", "-c", "env | grep ^ETCD_WATCH | sort; exit 3"];

compare("watches", [
  line("put foo 1"),
  line("put foo 2"),
  line("del foo"),
  line("put foo/a 3"),
  { args: ["watch", "foo", "--rev=2", ...exitAfterFirstEvent] },
  { args: ["watch", "foo", "--rev=3", "--prev-kv", ...exitAfterFirstEvent] },
  { args: ["watch", "foo", "--rev=3", "--prev-kv", "-w", "json", ...exitAfterFirstEvent] },
  { args: ["watch", "foo", "--rev=4", "--prev-kv", "-w", "fields", ...exitAfterFirstEvent] },
  { args: ["watch", "foo", "--rev=2", "-w", "protobuf", ...exitAfterFirstEvent] },
  { args: ["watch", "foo", "--rev=2", "-w", "table", ...exitAfterFirstEvent] },
  { args: ["watch", "foo", "--prefix", "--rev=5", ...exitAfterFirstEvent] },
  { args: ["watch", "--rev=2", "foo", "fop", ...exitAfterFirstEvent] },
  { args: ["watch", "--rev=2", "--", "false"], env: { ETCDCTL_WATCH_KEY: "foo" } },
  {
    args: ["watch", "--rev=2", ...exitAfterFirstEvent],
    env: { ETCDCTL_WATCH_KEY: "fo", ETCDCTL_WATCH_RANGE_END: "fp" },
  },
  line("watch foo", { env: { ETCDCTL_WATCH_KEY: "foo" } }),
  line("watch foo -- echo", { env: { ETCDCTL_WATCH_KEY: "foo" } }),
  line("watch foo", { env: { ETCDCTL_WATCH_RANGE_END: "foo" } }),
  line("watch foo --"),
  line("watch"),
  line("watch -- true"),
  line("watch foo fop --prefix"),
  line("watch foo --rev=2 -- no-such-program-anywhere"),
  line("watch foo fo"),
  line("compact 4"),
  line("watch foo --rev=2"),
  line("watch foo --rev=2 -w json"),
  line("watch foo --rev=2 -w fields"),
  { args: ["watch", "-i"], input: "" },
  { args: ["watch", "-i"], input: "nonsense\n\nwatch\n" },
  { args: ["watch", "-i"], input: "watch --bad foo\n" },
  { args: ["watch", "-i"], input: "watch foo --\n" },
  { args: ["watch", "-i"], input: "watch foo\n" },
  { args: ["watch", "-i"], input: "watch foo\nwatch --bad foo\n" },
]);
