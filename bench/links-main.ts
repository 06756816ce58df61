/** The process behind `Links`. It prints the ports of its relays, and exits when its standard input ends. */
import { type LinkShape, startLinkRelay } from "../test/harness/link-relay.ts";

const { ports, shape } = JSON.parse(process.argv[2]!) as { ports: number[]; shape: LinkShape };
const relays = await Promise.all(
  ports.map((port) => startLinkRelay({ host: "127.0.0.1", port }, shape)),
);
console.log(JSON.stringify(relays.map(({ port }) => port)));
process.stdin.on("end", () => process.exit(0)).resume();
