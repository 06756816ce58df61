import assert from "node:assert/strict";
import { test } from "node:test";
import type { MemberDetails } from "@kvorum/proto";
import { QUICK_CHECKS } from "./diagnose.ts";
import { diagnose } from "./testing/diagnose.ts";
import type { MemberState } from "./observations.ts";
import { cluster, down, member, memberStatus } from "./testing/observations.ts";
import { managedMember } from "./testing/pki.ts";

const url = (host: string): string[] => [`https://${host}:2380`];

function advise(...members: MemberState[]): string {
  const listed = members.map((one) => ({ ...one, peerUrls: url(`old${one.id}`) }));
  const { findings } = diagnose(cluster(listed), QUICK_CHECKS);
  return findings
    .map(({ severity, where, next }) => `${severity} ${where}: ${next.join(" | ")}`)
    .join("\n");
}

function reporting(id: number, details: Partial<MemberDetails>, leader = 1n): MemberState {
  const base = managedMember(id);
  return {
    ...base,
    about: { ...base.about!, ...details },
    status: { value: memberStatus(id, { leader }) },
  };
}

test("unfinished moves replace the advice to restart and rescue with one command", () => {
  const moves = [2, 3].map((id) => ({ id: String(id), peerURLs: url(`new${id}`) }));
  const advice = advise(reporting(1, { moves }, 0n), down(2), down(3));
  assert.match(
    advice,
    /signer's: \| kvorumctl member move m2=https:\/\/new2:2380 m3=https:\/\/new3:2380 /,
  );
  assert.doesNotMatch(advice, /systemctl|rescue|replace/);
});

test("a member that still works at its old address is only a warning, and hides no other advice", () => {
  const advice = advise(
    reporting(1, { moves: [{ id: "2", peerURLs: url("new2") }] }),
    member(2),
    down(3),
  );
  assert.match(advice, /^critical m3: on its host: systemctl.*\nwarning m2: .*member move/);
});

test("other advertised URLs matter only if the member is cut off", () => {
  const details = { advertisedPeerURLs: url("new2") };
  assert.equal(advise(managedMember(1), reporting(2, details), managedMember(3)), "");
  assert.match(
    advise(managedMember(1), reporting(2, details, 0n), managedMember(3)),
    /member move m2=https:\/\/new2/,
  );
});

test("a certificate for another host calls for a move to the dialed address", () => {
  for (const host of ["old2", "new2"]) {
    const peers = [
      { id: "2", canSend: false, canReceive: true, error: "?", uncertifiedURL: url(host)[0]! },
    ];
    assert.match(
      advise(reporting(1, { peers }), down(2), managedMember(3)),
      new RegExp(`member move m2=https://${host}`),
    );
  }
});

test("a host that has vanished may have moved, unlike one that refuses connections", () => {
  const vanished = [down(2, "no route to host"), down(3, "no response")];
  assert.match(
    advise(reporting(1, {}, 0n), ...vanished),
    /^critical cluster: if the address has changed: \| kvorumctl member move m2=ADDRESS m3=ADDRESS /,
  );
  assert.doesNotMatch(advise(member(1), member(2), down(3)), /member move/);
});
