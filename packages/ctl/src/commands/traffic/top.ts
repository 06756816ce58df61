/** `top`: shows the heaviest clients, prefixes and keys of all members. */
import { quote } from "@kvorum/proto/go";
import type { Command, CommandContext } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import {
  type Load,
  MEASURES,
  type Order,
  ORDERS,
  roundLoad,
} from "../../diagnosis/traffic/load.ts";
import { openMemberFinder } from "../../diagnosis/traffic/member-finder.ts";
import {
  mergeTop,
  PARTIAL_NOTE,
  requestTop,
  SECTIONS,
  type TopSample,
  withoutShadowed,
} from "../../diagnosis/traffic/top-sample.ts";
import { alignLines } from "../../printers/columns.ts";
import type { Listing } from "../../report.ts";
import { deriveIo } from "../../io/io.ts";
import { printAnswers, requireAnyAnswer } from "./answers.ts";
import { parseRowLimit } from "./arguments.ts";

const TITLES = MEASURES.map(({ title }) => title);
const loadCells = (load: Load): string[] =>
  MEASURES.map(({ field, format }) => format(load[field]));

export function topReport(sample: TopSample, limit: number): Listing {
  const tables = [
    ...SECTIONS.map(({ name, title }) => ({ title, rows: sample[name].slice(0, limit) })),
    { title: "MEMBER", rows: sample.members.map(({ member, load }) => ({ label: member, load })) },
  ];
  return {
    kind: "listing",
    lines: ({ strong }) => {
      // One alignment for all lists keeps their columns under each other.
      const cells = tables.flatMap(({ title, rows }) => [
        [title, ...TITLES],
        ...rows.map(({ label, load }) => [label, ...loadCells(load)]),
      ]);
      const aligned = [...alignLines(cells, (column) => column > 0)];
      const blocks = tables.map(({ rows }) => aligned.splice(0, rows.length + 1));
      return blocks.flatMap(([heading = "", ...lines]) => ["", strong(heading), ...lines]).slice(1);
    },
    table: () => ({
      header: ["kind", "name", ...TITLES],
      rows: tables.flatMap(({ title, rows }) =>
        rows.map(({ label, load }) => [title.toLowerCase(), label, ...loadCells(load)]),
      ),
    }),
    json: () => ({
      ...Object.fromEntries(
        SECTIONS.map(({ name }) => [
          name,
          sample[name]
            .slice(0, limit)
            .map(({ identity, load, members }) => ({ ...identity, ...roundLoad(load), members })),
        ]),
      ),
      members: sample.members.map(({ member, load }) => ({ member, ...roundLoad(load) })),
      total: roundLoad(sample.total),
      partial: sample.isPartial,
      missing: sample.failures,
    }),
  };
}

function isLive({ flags, io }: CommandContext): boolean {
  const wantsSample =
    flags.bool("once") || ["limit", "output", "write-out"].some((name) => flags.changed(name));
  return !wantsSample && io.stdinIsTerminal && io.stdoutIsTerminal && io.env["TERM"] !== "dumb";
}

async function showLive({ io, session }: CommandContext, order: Order): Promise<undefined> {
  let isOnScreen = false;
  // Client messages would garble the screen, and the view names the members that fail.
  const err = (text: string): void => (isOnScreen ? undefined : io.err(text));
  const finder = await openMemberFinder(await session(deriveIo(io, { err })));
  const { runTop } = await import("../../ui/top/run-top.ts");
  isOnScreen = true;
  await runTop(finder, order);
}

export const top: Command = async (context) => {
  const { args, flags, io } = context;
  if (args.length > 0) throw badArguments("top takes no arguments");
  const order = ORDERS.find(({ name }) => name === flags.string("sort"));
  if (order === undefined) {
    const names = ORDERS.map(({ name }) => name).join(", ");
    throw badArguments(`invalid --sort ${quote(flags.string("sort"))}; use one of ${names}`);
  }
  const limit = parseRowLimit(context);
  if (isLive(context)) return showLive(context, order);
  const finder = await openMemberFinder(await context.session());
  const answers = await finder.askAll(requestTop(order, limit));
  requireAnyAnswer(answers);
  const sample = mergeTop(answers, order);
  if (sample.isPartial) io.err(`${PARTIAL_NOTE}\n`);
  if (answers.some(({ isShadow }) => isShadow)) {
    io.err("Of etcd's clients, only writes are shown.\n");
  }
  return printAnswers(context, withoutShadowed(answers), topReport(sample, limit));
};
