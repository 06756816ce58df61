import { compare, type Step } from "./compare-with-etcdctl.ts";

const line = (text: string, options: Partial<Step> = {}): Step => ({
  args: text.split(" "),
  ...options,
});
const inWorkDir = true;
/** Masks etcdctl's extra log lines and the snapshot size. */
const masks = [
  [
    /^[^\n]*(?:opened snapshot stream|completed snapshot read|failed to create Client)[^\n]*\n/gm,
    "",
  ],
  [/"size":"[^"]*"/, '"size":"N"'],
] as const;

compare("snapshot save", [
  line("put foo bar"),
  line("snapshot save a.db", { inWorkDir, masks }),
  line("snapshot save b.db", { inWorkDir, masks, pty: true }),
  line("snapshot save"),
  line("snapshot save a b"),
  line("snapshot save no/such/folder/a.db", { inWorkDir, masks }),
  line("snapshot save c.db --command-timeout=300ms --endpoints=127.0.0.1:1", {
    omitEndpoints: true,
    inWorkDir,
    masks,
  }),
]);
