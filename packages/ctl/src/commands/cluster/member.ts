import { areSameUrls, type Member } from "@kvorum/proto";
import type { Command } from "../../command.ts";
import { badArguments } from "../../ctl-error.ts";
import { checkPeerUrls, NO_PEER_URLS_MESSAGE } from "./peer-urls.ts";
import {
  applyChange,
  changeMember,
  isName,
  listMembers,
  outcomeFor,
  parseMemberArgument,
} from "./change-member.ts";
import { valueOf } from "../../diagnosis/observations.ts";
import { explainingRefusal } from "./explain-refusal.ts";

export const memberUpdate: Command = explainingRefusal(
  "update",
  async ({ args, flags, session }) => {
    const member = parseMemberArgument(args);
    const peerUrls = flags.string("peer-urls");
    if (peerUrls === "") {
      throw badArguments(NO_PEER_URLS_MESSAGE, "add --peer-urls with the member's new URL");
    }
    const openSession = await session();
    const peerURLs = peerUrls.split(",");
    checkPeerUrls(peerURLs);
    const outcome = outcomeFor(openSession, isName(member));
    const before = outcome && valueOf(await listMembers(openSession));
    const { id, response } = await changeMember(openSession, member, (ID) =>
      applyChange(
        openSession,
        (options) => openSession.client.cluster.memberUpdate({ ID, peerURLs }, options),
        (members) => members.some((item) => item.ID === ID && areSameUrls(item.peerURLs, peerURLs)),
      ),
    );
    const urlsIn = (members: readonly Member[] | undefined): string | undefined =>
      members
        ?.find(({ ID }) => ID === id)
        ?.peerURLs.toSorted()
        .join();
    const changed = urlsIn(before) !== urlsIn(response.members);
    return { kind: "memberUpdate", id, response, outcome: outcome && { changed } };
  },
);

export const memberPromote: Command = explainingRefusal("promote", async ({ args, session }) => {
  const member = parseMemberArgument(args);
  const openSession = await session();
  const { id, response } = await changeMember(openSession, member, (ID) =>
    applyChange(
      openSession,
      (options) => openSession.client.cluster.memberPromote(ID, options),
      (members) => members.some((item) => item.ID === ID && !item.isLearner),
    ),
  );
  const outcome = outcomeFor(openSession, isName(member));
  return { kind: "memberPromote", id, response, outcome };
});
