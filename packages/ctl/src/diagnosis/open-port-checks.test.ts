import assert from "node:assert/strict";
import { test } from "node:test";
import type { MemberDetails, TlsMode } from "@kvorum/proto";
import { connectionAdvice } from "../session/causes.ts";
import { membersDown } from "./checks/membership.ts";
import { peerPort } from "./checks/peer-port.ts";
import { tlsMode } from "./checks/tls-mode.ts";
import { diagnose, listUnsafe } from "./diagnose.ts";
import { cluster, member } from "./testing/observations.ts";

const inMode = (mode: TlsMode) => ({ tls: { mode, hasOwnTls: false, plaintextFlags: [] } });

function examine(...details: Partial<MemberDetails>[]) {
  const members = details.map((about, i) =>
    member(i + 1, { about: { ...member(1).about!, ...about } }),
  );
  return diagnose(cluster(members), [tlsMode, peerPort]);
}

test("a plaintext member is critical only in a cluster that requires TLS", () => {
  const listening = (kind: "client" | "metrics", mode: TlsMode) => ({
    ...inMode(mode),
    listeners: [{ kind, url: "http://10.0.0.2:1", requiresCertificate: false }],
  });
  const critical = (...details: Partial<MemberDetails>[]): string[] =>
    examine(...details).findings.flatMap(({ severity, where }) =>
      severity === "critical" ? where : [],
    );
  assert.deepEqual(critical(inMode("required"), listening("client", "off")), ["m2"]);
  assert.deepEqual(critical({ requiresTls: true }, listening("client", "off")), ["m2"]);
  assert.deepEqual(critical(inMode("required"), listening("client", "allowed")), []);
  assert.deepEqual(critical(inMode("required"), listening("metrics", "off")), []);
  assert.deepEqual(critical(inMode("off"), listening("client", "off")), []);
});

test("an open peer port is a warning with auth or after securing in place, and otherwise a note", () => {
  const open = (hasAuth: boolean) => ({ openPeerPort: { cause: "sharedCa" as const, hasAuth } });
  for (const details of [open(true), { ...open(false), ...inMode("required") }]) {
    const diagnosis = examine({}, details);
    assert.match(diagnosis.findings[0]!.problem, /^the peer port of m2 accepts/);
    assert.deepEqual([listUnsafe(diagnosis), diagnosis.notes], [[], undefined]);
  }
  const { findings, notes } = examine(open(false));
  assert.deepEqual([findings.length, notes?.length], [0, 1]);
});

test("no advice for a peer port cuts off the first member that restarts", () => {
  const advise = (cause: "plaintext" | "unverified"): string => {
    const about = { ...member(1).about!, openPeerPort: { cause, hasAuth: true } };
    const members = [1, 2, 3].map((i) =>
      member(i, { about, peerUrls: [`http://10.0.0.${i}:2380`] }),
    );
    return diagnose(cluster(members), [peerPort]).findings[0]!.next.join("\n");
  };
  assert.match(
    advise("plaintext"),
    /both http:.*\n.* roll [^]*member update[^]*only https:.*\n.* roll /,
  );
  assert.match(advise("unverified"), /at the same time/);
  assert.doesNotMatch(advise("unverified"), /cluster roll/);
});

test("a member that cannot be queried is judged by its client URLs", () => {
  const members = [
    member(1, { about: { ...member(1).about!, ...inMode("required"), listeners: [] } }),
    member(2, { about: undefined, clientUrls: ["http://10.0.0.2:2379"] }),
  ];
  const [finding] = diagnose(cluster(members), [tlsMode]).findings;
  assert.match(finding!.problem, /^advertises plaintext at http:..10.0.0.2/);
});

test("the plaintext URLs of a member that is down are not reported", () => {
  const about = { ...member(1).about!, ...inMode("required"), listeners: [], peers: [] };
  const count = (advice?: string): number => {
    const status = { missing: "no response", advice };
    const silent = member(2, { status, about: undefined, clientUrls: ["http://10.0.0.2:2379"] });
    return diagnose(cluster([member(1, { about }), silent]), [tlsMode]).findings.length;
  };
  assert.deepEqual([count(), count("correct the scheme in --endpoints")], [0, 1]);
});

test("a TLS port that verifies no certificates is critical only in a cluster that requires TLS", () => {
  for (const [requiresTls, kind, requiresCertificate, expected] of [
    [true, "client", false, ["critical"]],
    [true, "peer", false, ["critical"]],
    [true, "metrics", false, []],
    [true, "client", true, []],
    [false, "client", false, []],
  ] as const) {
    const listeners = [{ kind, url: "https://10.0.0.1:1", requiresCertificate }];
    const { findings } = examine({ requiresTls, listeners });
    assert.deepEqual(
      findings.map(({ severity }) => severity),
      expected,
    );
  }
});

test("a plaintext endpoint is not advised in a cluster that requires TLS", () => {
  const status = { missing: "no TLS", advice: connectionAdvice("serverSpeaksPlainText") };
  const advise = (requiresTls: boolean): string => {
    const state = cluster([
      member(1, { about: { ...member(1).about!, requiresTls } }),
      member(2, { status, about: undefined, clientUrls: ["http://10.0.0.2:2379"] }),
    ]);
    return diagnose(state, [membersDown])
      .findings.flatMap(({ next }) => next)
      .join();
  };
  assert.match(advise(true), /^restart it with https:[^,]*$/);
  assert.match(advise(false), /correct the scheme/);
});
