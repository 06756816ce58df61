import type { LookupFunction, TcpNetConnectOpts } from "node:net";
import { callbackify } from "node:util";
import { lookUp } from "./look-up.ts";

const lookup: LookupFunction = (host, { all, hints }, done) =>
  callbackify(() => lookUp(host, hints))((error, found) => {
    if (error) done(error, []);
    else if (all === true) done(null, [...found]);
    else done(null, found[0]!.address, found[0]!.family);
  });

/** For every `connect`, request and agent that is given a host name. */
export const TCP_OPTIONS: Pick<TcpNetConnectOpts, "lookup"> = { lookup };
