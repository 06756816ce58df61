import type { Command } from "../../command.ts";
import { flagUsages, OWN_FLAGS } from "../../grammar/help-text.ts";
import { multiline } from "../../host/escape.ts";

export const options: Command = ({ host, path }) => {
  const flags = (path[0].persistentFlags ?? []).map((flag) => ({ ...flag, hidden: false }));
  const [etcdctls, own] = [false, true].map((isOwn) =>
    flagUsages(flags.filter((flag) => (flag.own === true) === isOwn)),
  );
  const text = `The following options can be passed to any command:\n\n${etcdctls}\n${OWN_FLAGS}\n${own}`;
  host.out(multiline(text));
  return Promise.resolve(undefined);
};
