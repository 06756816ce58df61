import assert from "node:assert/strict";
import { test } from "node:test";
import { seekNearEnd } from "./directory.ts";

async function search(names: readonly string[]): Promise<{ following: number; requests: number }> {
  const keys = names.map((name) => Buffer.from(name));
  let requests = 0;
  const countFrom = (from: Uint8Array): number =>
    keys.filter((key) => Buffer.compare(key, from) >= 0).length;
  const respond = <T>(response: T): Promise<T> => {
    requests++;
    return Promise.resolve(response);
  };
  const position = await seekNearEnd(Buffer.from("/"), {
    count: (from) => respond(countFrom(from)),
    next: (name) => respond(keys.find((key) => Buffer.compare(key, name) > 0)),
  });
  return { following: countFrom(position), requests };
}

test("finds a position near the end with few requests, for any naming scheme", async () => {
  const numbers = Array.from({ length: 5000 }, (_, i) => String(i).padStart(7, "0"));
  const names = [
    numbers.map((text) => `/registry/pods/${text}`),
    numbers.map((text) => `/${Number(text).toString(36)}`).toSorted(),
    ["/pod", ...numbers.map((text) => `/pod${text}`)],
  ];
  for (const keys of names) {
    const { following, requests } = await search(keys);
    assert.ok(following >= 100 && following <= 2000, `${following} keys follow the position`);
    assert.ok(requests < 100, `${requests} requests`);
  }
});
