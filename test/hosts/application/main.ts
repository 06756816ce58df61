/** An application that keeps one client through all faults. It has its own process, so that its event loop can stall. */
import { waitFor } from "../../harness/wait-for.ts";
import { Context } from "./context.ts";
import { Diagnostics } from "./diagnostics.ts";
import { Holders } from "./holders.ts";
import { type Command, report, type Settings } from "./messages.ts";
import { type Check, followCache, followGroup, followKey } from "./views.ts";

const CONVERGENCE = { timeoutMs: 90_000, intervalMs: 1000 };

const settings = JSON.parse(process.argv[2]!) as Settings;
const diagnostics = new Diagnostics(settings.tls.certFile);
const context = new Context(settings);
const holders = new Holders(context);
const checks: Check[] = [
  () => diagnostics.checkCertificate(),
  followKey(context),
  await followGroup(context),
  ...(await Promise.all(settings.cachedPrefixes.map((prefix) => followCache(context, prefix)))),
];

async function passes(check: Check): Promise<boolean> {
  await check();
  return true;
}

async function execute(command: Command): Promise<void> {
  switch (command.type) {
    case "endpoints":
      return context.client.setEndpoints(command.endpoints);
    case "stall":
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, command.ms);
      // No timer has run yet, so the library must notice an expired lease by itself.
      return holders.sample();
    case "converge":
      await Promise.all(
        checks.map((check) => waitFor(() => passes(check), "convergence", CONVERGENCE)),
      );
      return;
    case "stop":
      await context.stop();
      process.once("beforeExit", () => diagnostics.checkClosed());
      process.channel!.unref();
  }
}

process.on("message", (command: Command & { id: number }) => {
  void execute(command).then(() => report({ type: "done", id: command.id }));
});
