/** Records `kvorumctl ui` on a temporary cluster and writes docs/ui.svg: `pnpm generate picture`. It takes a minute. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Client, createClient } from "@kvorum/client";
import { Screen } from "../../test/ctl/screen.ts";
import { Cluster } from "../../test/harness/cluster.ts";
import { launcher } from "../../test/harness/server-kind.ts";
import { drawAnimation, drawScreen } from "./svg.ts";

const SIZE = { columns: 80, rows: 24 };
const LOAD_MS = 60_000;

async function seed(client: Client): Promise<void> {
  const put = (key: string, value: string): Promise<unknown> => client.kv.put({ key, value });
  for (let i = 1; i <= 1204; i++) await put(`/shop/orders/${i}`, "paid");
  for (let i = 1; i <= 86; i++) await put(`/shop/customers/${i}`, "Ada");
  await put("/shop/db/host", "db1.example");
  await put("/shop/db/port", "5432");
  await put("/shop/motd", "Open until eight");
  const config = { currency: "EUR", limits: { items: 20, weight: 50 }, payment: ["card"] };
  await put("/shop/config", JSON.stringify(config));
  await put("/shop/config", JSON.stringify({ ...config, payment: ["card", "transfer"] }));
  const limits = { items: 50, weight: 50 };
  await put("/shop/config", JSON.stringify({ ...config, limits, payment: ["card", "transfer"] }));
}

/** Generates a varying write load for the request rate chart. */
async function load(client: Client, deadline: number): Promise<void> {
  while (performance.now() < deadline) {
    const intensity =
      1 + Math.sin(performance.now() / 6000) + Math.sin(performance.now() / 2500) / 3;
    const order = 1 + Math.floor(performance.now() % 1204);
    await client.kv.put({ key: `/shop/orders/${order}`, value: "packed" });
    await sleep(8 / (0.2 + Math.max(intensity, 0)));
  }
}

const cluster = await Cluster.start({ size: 3 });
const client = createClient({ endpoints: cluster.members.map(({ endpoint }) => endpoint) });
await seed(client);

const command = [...launcher("kvorumctl"), `--endpoints=${cluster.endpoints}`, "ui", "/shop/"];
const screen = new Screen(command, SIZE);
const screens: string[] = [];
const record = (): void => void screens.push(drawScreen(screen.buffer, SIZE.rows));

await screen.waitForText("config", "customers/", "1,204", "currency");
record();
screen.press("h");
await screen.waitForText("created", "@@");
record();
screen.press("2");
await load(client, performance.now() + LOAD_MS);
record();
screen.press("3");
await screen.waitForText("waiting");
await load(client, performance.now() + 2000);
record();

screen.press("q");
await screen.exited;
client.close();
await cluster.dispose();
const file = join(import.meta.dirname, "../../docs/ui.svg");
writeFileSync(file, drawAnimation("kvorumctl ui: keys, history, members, changes", screens, SIZE));
