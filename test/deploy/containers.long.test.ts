/** Runs three members with the command lines from deploy/, in containers that use the host's root file system. */
import { describe, test } from "node:test";
import { checkCompose } from "./compose.ts";
import { containerSkipReason } from "./containers.ts";
import { hostAsImage } from "./images.ts";
import { checkKubernetes } from "./kubernetes.ts";

describe("a three-member cluster", { skip: (await containerSkipReason()) ?? false }, () => {
  test("runs as configured in deploy/compose.yaml", () => checkCompose(hostAsImage()));
  test("runs as configured in deploy/kubernetes.yaml", () => checkKubernetes(hostAsImage()));
});
