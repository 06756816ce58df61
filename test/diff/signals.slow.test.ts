import { constants } from "node:os";
import { sample } from "../harness/sample.ts";
import { type Case, CASES, describeSignals } from "./signals/suite.ts";

const seed = Number(process.env["SEED"] ?? 1);

/** These cases also send every harmless signal, which includes SIGHUP. */
const isAlwaysRun = ({ way, signal }: Case): boolean =>
  way.name === "under nohup" && signal === constants.signals.SIGTERM;

const others = CASES.filter((each) => !isAlwaysRun(each));
await describeSignals([...CASES.filter(isAlwaysRun), ...sample(others, seed, 79)]);
