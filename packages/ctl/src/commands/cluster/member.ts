import type { Command } from "../../command.ts";
import { checkPeerUrls } from "./peer-urls.ts";
import { confirmVoter } from "./confirm-voter.ts";
import { changeMember } from "./member-argument.ts";
import { badArguments, isSerializable } from "../shared/arguments.ts";

const NO_URLS = "member peer urls not provided";
const NOT_AN_ID = "bad member ID arg (%s), expecting ID in Hex";

function memberArgument(args: readonly string[]): string {
  const [text] = args;
  if (text === undefined || args.length !== 1) throw badArguments("member ID is not provided");
  return text;
}

export const memberAdd: Command = async ({ args, flags, host, session }) => {
  const [name] = args;
  if (name === undefined) throw badArguments("member name not provided");
  if (args.length > 1) {
    const urls = args.filter((argument) => argument.toLowerCase().startsWith("http"));
    const hints = urls.map((url) => `, did you mean --peer-urls=${url}`).join("");
    throw badArguments(`too many arguments${hints}`);
  }
  const peerUrls = flags.string("peer-urls");
  if (peerUrls === "") throw badArguments(NO_URLS);
  const open = await session();
  const { client, call } = open;
  const request = { peerURLs: peerUrls.split(","), isLearner: flags.bool("learner") };
  checkPeerUrls(request.peerURLs);
  if (!request.isLearner && !flags.bool("force")) await confirmVoter(host, open, name);
  const response = await call((options) => client.cluster.memberAdd(request, options));
  return { kind: "memberAdd", response, name, peerUrls };
};

export const memberRemove: Command = async ({ args, session }) => {
  const member = memberArgument(args);
  const open = await session();
  const { id, response } = await changeMember(open, member, {
    invalidIdMessage: NOT_AN_ID,
    apply: (ID) => open.call((options) => open.client.cluster.memberRemove(ID, options)),
  });
  return { kind: "memberRemove", id, response };
};

export const memberUpdate: Command = async ({ args, flags, session }) => {
  const member = memberArgument(args);
  const peerUrls = flags.string("peer-urls");
  if (peerUrls === "") throw badArguments(NO_URLS);
  const open = await session();
  const peerURLs = peerUrls.split(",");
  checkPeerUrls(peerURLs);
  const { id, response } = await changeMember(open, member, {
    invalidIdMessage: NOT_AN_ID,
    apply: (ID) =>
      open.call((options) => open.client.cluster.memberUpdate({ ID, peerURLs }, options)),
  });
  return { kind: "memberUpdate", id, response };
};

export const memberPromote: Command = async ({ args, session }) => {
  const member = memberArgument(args);
  const open = await session();
  const { id, response } = await changeMember(open, member, {
    invalidIdMessage: NOT_AN_ID,
    apply: (ID) => open.call((options) => open.client.cluster.memberPromote(ID, options)),
  });
  return { kind: "memberPromote", id, response };
};

export const memberList: Command = async ({ flags, session }) => {
  const linearizable = !isSerializable(flags.string("consistency"), "l");
  const { client, call } = await session();
  const response = await call((options) => client.cluster.memberList({ ...options, linearizable }));
  return { kind: "memberList", response };
};
