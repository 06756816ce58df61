/** A fake of a service manager's notification socket. */
import type { ChildProcess } from "node:child_process";
import { runCommand, startCommand } from "../harness/run-command.ts";
import { waitFor } from "../harness/wait-for.ts";

/** Prints each message line prefixed with the sender's PID, which systemd also checks. */
const RECEIVER = `
import re, socket, struct, sys
receiver = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
receiver.setsockopt(socket.SOL_SOCKET, socket.SO_PASSCRED, 1)
receiver.bind(re.sub("^@", "\\0", sys.argv[1]))
print("bound")
while True:
    message, [(_, _, credentials)], _, _ = receiver.recvmsg(4096, 64)
    for line in message.decode().splitlines():
        print(struct.unpack("3i", credentials)[0], line)
`;

export interface NotifySocket {
  readonly process: ChildProcess;
  received(pid: number, line: string): Promise<unknown>;
}

/** Returns why the socket cannot be opened on this host, or false if it can. */
export async function notifySocketSkipReason(): Promise<string | false> {
  const python = await runCommand("python3", ["--version"]).catch(() => undefined);
  return (process.platform !== "linux" || python?.code !== 0) && "needs python3 on Linux";
}

/** `name` is a value for NOTIFY_SOCKET. The caller kills the process. */
export async function openNotifySocket(name: string): Promise<NotifySocket> {
  const child = startCommand("python3", ["-u", "-c", RECEIVER, name]);
  let output = "";
  child.stdout?.on("data", (chunk: Buffer) => (output += chunk.toString()));
  const waitForLine = (line: string) =>
    waitFor(() => output.split("\n").includes(line), `"${line}" on ${name}`);
  await waitForLine("bound");
  return { process: child, received: (pid, line) => waitForLine(`${pid} ${line}`) };
}
