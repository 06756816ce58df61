import { compare, type Step } from "./compare-with-etcdctl.ts";

const line = (text: string, options: Partial<Step> = {}): Step => ({
  args: text.split(" "),
  ...options,
});
const formats = ["simple", "json", "fields", "table", "protobuf"];
const inAllFormats = (text: string): Step[] =>
  formats.map((format) => line(`${text} -w ${format}`));
const healthMasks = [
  [/│ +[\d.]+[mµ]?s │/, "│ DURATION │"],
  [/─+┬/g, "─┬"],
  [/─+┼/g, "─┼"],
  [/─+┴/g, "─┴"],
  [/ +TOOK +/, " TOOK "],
] as const;
/** Masks database sizes, which grow a page at a time and differ between the two servers. */
const sizeMasks = [
  [/[\d.]+ [km]?B/gi, "N kB"],
  [/"(?:dbSize|dbSizeInUse|DBSize|DBSizeInUse)" ?: ?\d+/g, "SIZE"],
  [/\d+%/g, "N%"],
  // A cell's padding depends on the width of the masked value, as in "998 B" and "1.0 kB".
  [/│ +(?=N kB|N%)/g, "│ "],
  // Only Kvorum members report these details.
  [/,"Kvorum":\{[^}]*\}/g, ""],
  [/"Kvorum\w+" : [^\n]*\n/g, ""],
] as const;
const deadEndpoint = "127.0.0.1:1";

compare("endpoints, members and maintenance", [
  line("put foo bar"),
  ...inAllFormats("member list"),
  ...inAllFormats("member list --hex"),
  line("member list --consistency=s"),
  line("member list --consistency=x"),
  ...inAllFormats("endpoint status").map((step) => ({ ...step, masks: sizeMasks })),
  ...inAllFormats("endpoint hashkv"),
  ...inAllFormats("endpoint health").map((step) => ({ ...step, masks: healthMasks })),
  line("endpoint status --cluster", { masks: sizeMasks }),
  line("endpoint hashkv --cluster --rev=2"),
  line("endpoint hashkv --rev=1000"),
  line("endpoint health --cluster"),
  line("endpoint health", { pty: true }),
  line(`endpoint health --command-timeout=500ms --endpoints=${deadEndpoint}`, {
    omitEndpoints: true,
  }),
  line(`endpoint health --command-timeout=500ms --endpoints=${deadEndpoint} -w json`, {
    omitEndpoints: true,
  }),
  line(`endpoint status --command-timeout=500ms --endpoints=${deadEndpoint},{endpoint}`, {
    omitEndpoints: true,
    masks: sizeMasks,
  }),
  line(`endpoint status --command-timeout=500ms --endpoints=${deadEndpoint} -w table`, {
    omitEndpoints: true,
  }),
  line(`endpoint status --command-timeout=500ms --endpoints=${deadEndpoint} -w json`, {
    omitEndpoints: true,
  }),
  line(`endpoint hashkv --command-timeout=500ms --endpoints=${deadEndpoint}`, {
    omitEndpoints: true,
  }),
  line(`endpoint status --cluster --command-timeout=500ms --endpoints=${deadEndpoint}`, {
    omitEndpoints: true,
  }),
  line(`get foo --command-timeout=500ms --endpoints=${deadEndpoint}`, { omitEndpoints: true }),
  line(`get foo --command-timeout=2s --endpoints=${deadEndpoint},{endpoint}`, {
    omitEndpoints: true,
  }),
  line("get foo --endpoints=http://{endpoint}", { omitEndpoints: true }),
  line("get foo --endpoints=", { omitEndpoints: true }),
  line(`defrag --command-timeout=500ms --endpoints=${deadEndpoint}`, { omitEndpoints: true }),
  line("defrag"),
  line("defrag --cluster"),
  ...inAllFormats("alarm list"),
  ...inAllFormats("alarm disarm"),
  line("alarm list x"),
  line("move-leader"),
  line("move-leader xyz"),
  line("move-leader 123"),
  line("member remove"),
  line("member remove zz"),
  line("member remove 1"),
  line("member promote 1"),
  line("member promote {member}"),
  line("member update {member}"),
  line("member update zz --peer-urls=http://127.0.0.1:1"),
  line("member update {member} --peer-urls=http://{peer}"),
  line("member update {member} --peer-urls=http://{peer} -w json"),
  line("member add"),
  line("member add m1"),
  line("member add m1 http://127.0.0.1:1 x"),
  line("member add m1 --peer-urls=:bad"),
  line("member add m1 --peer-urls=http://{peer}"),
  line("member add m1 --learner --peer-urls=http://127.0.0.1:1,http://127.0.0.1:2", {
    capture: { added: /Member +([0-9a-f]+) added/ },
    masks: [
      [/Member +/, "Member "],
      [/ETCD_INITIAL_CLUSTER=.*/, "ORDERED BY ID"],
    ],
  }),
  line("member list", { sorted: true }),
  line("member promote {added}"),
  line("member remove {added}", { masks: [[/Member +/, "Member "]] }),
  line("member add m2 --learner --peer-urls=http://127.0.0.1:1 -w json", {
    capture: { addedDec: /"member":\{"ID":(\d+)/ },
    masks: [[/"members":.*/, "ORDERED BY ID"]],
  }),
  line("downgrade validate"),
  line("downgrade validate 3.6"),
  line("downgrade validate 3.6 -w json"),
  line("downgrade validate 3.6 -w fields"),
  line("downgrade validate 3.9"),
  line("downgrade validate x"),
  line("downgrade cancel"),
]);
