import { createMessage, type Message } from "../messages.ts";
import type { Raft } from "../raft.ts";

/** Echoes the context, which tells the leader which reads the response confirms. */
export function handleHeartbeat(raft: Raft, message: Message): void {
  raft.log.commitTo(message.commit);
  const response = createMessage("MsgHeartbeatResp", message.from);
  response.context = message.context;
  raft.send(response);
}
