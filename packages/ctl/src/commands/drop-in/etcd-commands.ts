/** The commands that differ from kvorumctl's when it runs as etcdctl or etcdutl. */
import type { Command } from "../../command.ts";
import { badFeature } from "../../ctl-error.ts";
import { API_VERSION, ETCD_VERSION } from "../../version.ts";

/** Prints exactly etcd's two lines, because installers parse them. */
export const etcdVersion: Command = ({ io, path }) => {
  io.out(`${path[0].name} version: ${ETCD_VERSION}\n`);
  io.out(`API version: ${API_VERSION}\n`);
  return Promise.resolve(undefined);
};

export const migrate: Command = () => {
  throw badFeature(
    "this etcdutl is Kvorum's, whose data directory has no etcd schema to migrate; " +
      "to move data from or to etcd, save a snapshot and restore it",
  );
};
