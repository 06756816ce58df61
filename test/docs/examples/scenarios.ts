/** The order in which the examples of the help run, and the state that each one assumes. */
import type { Exception, Scenario, Step } from "./plan.ts";

export const EXCEPTIONS: readonly Exception[] = [
  {
    match: /(^|kvorumctl )migrate /,
    reason: "It needs etcd members, some under systemd: see test/migration and test/deploy.",
  },
  {
    match: /^check (perf|datascale)/,
    reason: "It loads the cluster for up to a minute, and the verdict depends on the machine.",
  },
  {
    match: /^cluster tls (allow|require|off|host-step)/,
    reason:
      "It needs restarts in between: see securing.long.test.ts and test/ctl/cluster-tls.long.test.ts.",
  },
  { match: /^downgrade (validate|enable)/, reason: "Only etcd can downgrade to etcd 3.6." },
  {
    match: /--drop-timeline/,
    reason: "It needs an archive with the timeline of an abandoned cluster.",
  },
];

/** Replaces the values that a reader would replace too, and the paths outside the hosts' own file systems. */
export const PLACEHOLDERS: readonly (readonly [RegExp, string])[] = [
  [/694d9a3c5b7f0a12|8e9e05c52164694d|3f2a9c01d4e7|m1\/42/g, "$(cat id)"],
  [/age1\.\.\./g, "$(cat backup.pub)"],
  [/(?<=--(?:at|to|from|since) )(?:'10 min ago'|'yesterday 14:00'|08:00|[12]h)/g, "$(cat earlier)"],
  [/'yesterday 18:00'/g, "$(date +%FT%T.%3NZ)"],
  [/(?<= )\/(?:mnt|tmp|usr\/local)\//g, "$TMPDIR$&"],
  [/s3:\/\/backups\/prod/g, "file://$TMPDIR/mnt/backups"],
  [/s3:\/\/backups\//g, ""],
  [/\bFILE$/g, "/etc/kvorum/kvorum.conf.yml"],
];

const YES = "y\\n";
const PASSWORD = "secret\\n";
const READY = /ready to serve client requests/;

const KEYS: readonly Step[] = [
  { match: /^(--)?(version|options|help)\b|kvorumctl completion/ },
  {
    match: /^(put|txn|lease (grant|list|timetolive)|lease keep-alive --once)\b/,
    setup: "kvorumctl lease grant 600 | cut -d' ' -f2 >id",
  },
  { match: /^lease keep-alive/, until: /keepalived/ },
  { match: /^lease revoke|^downgrade cancel/ },
  {
    match:
      /^get (?!.*--context)|^(ls|tree|du|count|export|import|apply|cp)\b|(^|kvorumctl )(edit|shell)\b/,
    setup: "add_keys",
  },
  {
    match: /^watch /,
    meanwhile: "until grep -q changed $SCREEN; do kvorumctl put /app/config changed-$RANDOM; done",
    until: /changed/,
  },
  { match: /^ui\b/, until: /Keys/i },
  { match: /^make-mirror --once/ },
  {
    match: /^make-mirror/,
    meanwhile:
      "kvorumctl put /app/new mirrored; until kvorumctl --endpoints 10.0.0.9:2379 get /app/new | grep mirrored; do :; done",
    until: /^/,
  },
  {
    match: /^diff /,
    setup:
      "kvorumctl context add prod --endpoints 10.0.0.1:2379; for day in monday tuesday; do kvorumctl snapshot save $day.db; done",
  },
  { match: /^mv / },
  { match: /^(undo|history(?! purge)) / },
  { match: /^del / },
  { match: /^history purge/, input: YES },
  { match: /^compaction/, setup: "reach_revision 1000" },
  { match: /^barrier (hold|release)|^(lock|rwlock|semaphore|lead|group join|queue add) / },
  { match: /^barrier wait|queue take/ },
  {
    match: /^barrier enter/,
    meanwhile: "for _ in 1 2; do kvorumctl barrier enter load-test 3 -- true & done; wait",
  },
  { match: /^elect (?!--listen)/, until: /host-a/ },
  {
    match: /^elect --listen|^group members .*--watch/,
    setup:
      "for name in primary scheduler; do detach kvorumctl elect $name host-b; done; detach kvorumctl group join web/host-b address -- sleep 600",
    until: /host-[ab]/,
  },
  { match: /^group members/ },
  { match: /^(limit|protect|block) (set|list)|^drop-in / },
  { match: /^(limit|protect|block) unset/ },
  { match: /^user add/, before: "kvorumctl user delete ops || true", input: PASSWORD.repeat(2) },
  {
    match: /^user passwd/,
    before: "kvorumctl user delete ops; kvorumctl user add ops:old",
    input: PASSWORD.repeat(2),
  },
  { match: /^role (add|grant|get|list)/ },
  { match: /^user (grant|get|list|revoke)|^role revoke/ },
  { match: /^auth status/ },
  { match: /^auth enable/ },
  {
    match: /^client (list|kill)/,
    setup: "add_batch_user",
    before: "connect_batch_user",
    input: YES,
  },
  { match: /^auth disable/, input: PASSWORD },
  { match: /^(user|role) delete/ },
  { match: /^context add (?!.*https)/, setup: "kvorumctl context remove prod", input: PASSWORD },
  { match: /^context (use prod|list|show)|--context=test/ },
  { match: /^context (use|remove)/ },
];

const SERVER: readonly Step[] = [
  { match: /^kvorum (--version|version|-h|--help|help)$/ },
  { match: /^kvorum( --config-file FILE)?$/, host: "m2", until: READY },
  { match: /^kvorum dev/, host: "m3", until: /2379/ },
  { match: /^kvorum gateway start/, until: /ready to proxy/ },
  { match: /^kvorum init/, host: "m4" },
];

const BACKUPS: readonly Step[] = [
  { match: /^config (?!set backup-to none)/ },
  { match: /^backup now/, setup: "retry kvorumctl backup now; add_keys" },
  { match: /^backup (status|list|verify|prune)|^backup restore .*(--output|--dry-run)/ },
  { match: /^snapshot save (?!.*https)/ },
  { match: /^snapshot status|^hashkv/, setup: "gzip -k backup.db" },
  { match: /^backup restore --live/, input: YES },
  { match: /^snapshot restore .*--live/, input: YES },
  { match: /^config set backup-to none/ },
  { match: /^auth reset-root/, setup: "kvorumctl auth enable" },
  { match: /^defrag --data-dir/, setup: "systemctl stop kvorum" },
  { match: /^(snapshot|backup) restore/, before: "rm -rf /var/lib/kvorum/data" },
];

const PLAIN: readonly Step[] = [
  { match: /^status --endpoints/ },
  { match: /^status --watch/, until: /m3/ },
  {
    match: /^move-leader/,
    setup:
      "kvorumctl move-leader m1 --endpoints 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379; id_of m2 >id",
  },
  {
    match: /^member add/,
    setup: "retry kvorumctl member add m4 --peer-urls http://10.0.0.4:2380 --learner --dry-run",
  },
  { match: /^member promote/, setup: "start_m4; id_of m4 >id" },
  { match: /^member (wait|remove .*--dry-run)/ },
  { match: /^member update/ },
  { match: /^member (remove|prune)/ },
  { match: /^cluster rescue \d/, setup: "lose_quorum", status: 7 },
  { match: /^cluster rescue /, setup: "mount_old_disk", input: YES },
];

const SECURE: readonly Step[] = [
  { match: /^(status|top|endpoint|alarm|defrag|member list)\b/ },
  { match: /^doctor/ },
  {
    match: /^cert (status|issue|add-signer|save-ca)/,
    setup: "prepare_certificates",
    before: "rm -f app.pem app-key.pem",
  },
  {
    match: /^cert restore-ca/,
    setup: "create_age_key && kvorumctl cert save-ca ca.age -R backup.pub --force",
  },
  { match: /^cert name/ },
  { match: /^snapshot save/ },
  { match: /^context add/, input: PASSWORD },
  { match: /^member ok-to-stop|^cluster (roll|exec|tls status)/ },
  { match: /^cert rotate-ca$|^cert rotate-ca --finish/, input: YES },
  {
    match: /^member replace m3$/,
    setup: "on m3 'systemctl stop kvorum; rm -r /var/lib/kvorum/data'; retry kvorumctl put ready 1",
    meanwhile: "join_from_screen m3",
  },
  { match: /^cert rotate-ca/, input: YES },
  { match: /^member replace .*--no-wait/, setup: "kvorumctl cert rotate-ca --finish --force" },
  { match: /^member replace/, meanwhile: "join_from_screen m4" },
  { match: /^member (invite|invitation list)/ },
  { match: /^member invitation revoke/, setup: "kvorumctl member invite -o json | jq -r .id >id" },
  {
    match: /^member move/,
    setup: "on m3 'systemctl stop kvorum; rm -r /var/lib/kvorum/data'; join_host m3",
  },
];

export const SCENARIOS: readonly Scenario[] = [
  { name: "one member", fixture: "start_single_members", steps: [...KEYS, ...SERVER, ...BACKUPS] },
  { name: "three members", fixture: "start_plain_cluster", steps: PLAIN },
  { name: "a secure cluster", fixture: "start_secure_cluster", steps: SECURE },
];
