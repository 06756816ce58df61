import { test } from "node:test";
import { checkCurrentSnapshots } from "./current-snapshots.ts";

test("a snapshot is current, or is marked as unconfirmed", (t) =>
  checkCurrentSnapshots(t, "kvorum"));
