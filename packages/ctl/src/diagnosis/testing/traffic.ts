/** Test fixtures: the answers of members to Traffic RPCs. */
import { TopResponse, Usage } from "@kvorum/proto";
import type { Answer } from "../traffic/member-finder.ts";

export function answer<T>(member: string, value: T, appliedIndex = 1): Answer<T> {
  return { member, result: { value }, appliedIndex };
}

export function noAnswer(member: string, missing = "connection refused"): Answer<never> {
  return { member, result: { missing }, appliedIndex: 0 };
}

/** Each user is at 10.0.0.7, and works on a prefix and a key of its own name. */
export function topResponse(
  windowMs: number,
  users: Readonly<Record<string, Partial<Usage>>>,
): TopResponse {
  const rows = Object.entries(users).map(([user, usage]) => ({ user, usage: Usage.create(usage) }));
  const total = Usage.create({});
  for (const field of Object.keys(total) as (keyof Usage)[]) {
    total[field] = rows.reduce((sum, { usage }) => sum + usage[field], 0);
  }
  return TopResponse.create({
    windowMs,
    total,
    clients: rows.map((row) => ({ ...row, address: "10.0.0.7" })),
    prefixes: rows.map(({ user, usage }) => ({ key: Buffer.from(`/${user}/`), usage })),
    keys: rows.map(({ user, usage }) => ({ key: Buffer.from(`/${user}/k`), usage })),
  });
}
