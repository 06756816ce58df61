/** Preloaded into a process to move its clock forward by `CLOCK_AHEAD_DAYS` days. */
import { ServerResponse } from "node:http";

const aheadMs = Number(process.env.CLOCK_AHEAD_DAYS) * 86_400_000;
const RealDate = Date;

globalThis.Date = class extends RealDate {
  constructor(...args) {
    if (args.length > 0) super(...args);
    else super(RealDate.now() + aheadMs);
  }

  static now() {
    return RealDate.now() + aheadMs;
  }
};

// Node.js uses the real clock for the Date header of HTTP responses.
const writeHead = Reflect.get(ServerResponse.prototype, "writeHead");
ServerResponse.prototype.writeHead = function (...args) {
  this.setHeader("date", new Date().toUTCString());
  return Reflect.apply(writeHead, this, args);
};
