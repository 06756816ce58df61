/**
 * Runs every kind of step in an order that the seed draws, and checks the invariants after each. `STEPS=a,b` runs only
 * those. It must start in private namespaces, as `../model.long.test.ts` arranges.
 */
import assert from "node:assert/strict";
import { Random } from "../../diff/random.ts";
import { createBridge } from "../../hosts/network.ts";
import { shuffle } from "../../hosts/schedule.ts";
import { checkInvariants } from "./invariants.ts";
import { REHEARSAL_STEPS } from "./rehearsal-steps.ts";
import { RESTORE_STEPS } from "./restore-steps.ts";
import { SAVE_STEPS, saveFile } from "./save-steps.ts";
import { Site } from "./site.ts";

const STEPS = { ...SAVE_STEPS, ...REHEARSAL_STEPS, ...RESTORE_STEPS };
const REPEATED_STEPS = 4;

const [seed = "", informer = ""] = process.argv.slice(2);
assert.match(seed, /^\d+$/, "SEED must be a number");
const random = new Random(Number(seed));
const kinds = Object.keys(STEPS);
const drawn = shuffle([...kinds, ...random.list(REPEATED_STEPS, () => random.pick(kinds))], random);
const names = process.env["STEPS"]?.split(",") ?? drawn;
assert.ok(
  names.every((name) => name in STEPS),
  `STEPS must be among ${kinds.join(", ")}`,
);

await createBridge();
const site = await Site.create(informer);
try {
  await site.write(random);
  await saveFile(site, random);
  for (const [index, name] of names.entries()) {
    console.log(`${process.uptime().toFixed(0)}s seed ${seed}, step ${index + 1}: ${name}`);
    // A step whose number of draws depends on timing must not shift the later ones.
    const choices = new Random(random.below(2 ** 30));
    await STEPS[name]!(site, choices);
    await checkInvariants(site, new Random(random.below(2 ** 30)));
  }
} catch (error) {
  for (const { name, member } of site.hosts) console.log(`--- ${name}\n${member?.logTail(15)}`);
  throw error;
}
process.exit(0);
