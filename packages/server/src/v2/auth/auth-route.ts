/** `/v2/auth`: v3 users and roles, exposed through the v2 API. */
import { AuthDisableRequest, AuthEnableRequest, EtcdErrors } from "@kvorum/proto";
import type { MemberPort } from "../../member/ports.ts";
import { notAllowed } from "../not-allowed.ts";
import type { V2Answer, V2Request, V2Route } from "../route.ts";
import { readRole, readUser } from "./auth-json.ts";
import { Refusal, refusalFor, unless } from "./refusal.ts";
import { type Paths, Roles } from "./roles.ts";
import { Users } from "./users.ts";

const PREFIX = "/v2/auth/";

type Method = "GET" | "PUT" | "DELETE";
type Answers = Readonly<Partial<Record<Method, () => Promise<V2Answer>>>>;

export const authRoute: V2Route = async (request) => {
  try {
    const answers = answersFor(request);
    const answer = Object.hasOwn(answers, request.method) && answers[request.method as Method];
    if (!answer) return notAllowed(Object.keys(answers));
    return await answer();
  } catch (error) {
    const { status, message } = refusalFor(error);
    return { status, body: { message } };
  }
};

function answersFor(request: V2Request): Answers {
  const [collection, name = "", ...more] = request.path
    .slice(PREFIX.length)
    .split("/")
    .filter((part) => part !== "");
  if (more.length === 0 && collection === "enable" && name === "") return enabling(request.member);
  if (more.length === 0 && collection === "users") return forUsers(request, name);
  if (more.length === 0 && collection === "roles") return forRoles(request, name);
  throw more.length > 0 ? new Refusal(400, "Invalid path") : new Refusal(404, "Not found");
}

function enabling(member: MemberPort): Answers {
  return {
    GET: async () => ok({ enabled: (await member.authStatus()).enabled }),
    PUT: async () => {
      member.checkRoot();
      if (member.isAuthEnabled) throw new Refusal(409, "auth: already enabled");
      const noRoot = new Refusal(409, "auth: No root user available, please create one");
      const enabled = member.changeAuth("authEnable", AuthEnableRequest.create());
      await unless(EtcdErrors.rootUserNotExist, noRoot, enabled);
      return ok();
    },
    DELETE: async () => {
      member.checkRoot();
      if (!member.isAuthEnabled) throw new Refusal(409, "auth: already disabled");
      await member.changeAuth("authDisable", AuthDisableRequest.create());
      return ok();
    },
  };
}

function forUsers({ member, body }: V2Request, name: string): Answers {
  member.checkRoot();
  const users = new Users(member, new Roles(member));
  if (name === "") return { GET: async () => ok({ users: await users.list() }) };
  return {
    GET: async () => ok(await users.get(name)),
    PUT: async () => {
      const wanted = readUser(body);
      expectName("User", wanted.user, name);
      const isUpdate = wanted.grant.length > 0 || wanted.revoke.length > 0;
      if (isUpdate && wanted.roles.length > 0) {
        throw new Refusal(400, "User JSON contains both roles and grant/revoke");
      }
      if (isUpdate) return ok(await users.update(wanted));
      // A request with roles creates a user. A request with only a password creates the user or changes its
      // password.
      if (wanted.roles.length > 0) return ok(await users.create(wanted));
      if (await users.exists(name)) return ok(await users.update(wanted));
      return { status: 201, body: await users.create(wanted) };
    },
    DELETE: async () => {
      await users.delete(name);
      return ok();
    },
  };
}

function forRoles({ member, body }: V2Request, name: string): Answers {
  member.checkRoot();
  const roles = new Roles(member);
  if (name === "") return { GET: async () => ok({ roles: await roles.list() }) };
  return {
    GET: async () => ok(await roles.get(name)),
    PUT: async () => {
      const { role, permissions, ...change } = readRole(body);
      expectName("Role", role, name);
      if (isEmpty(change.grant) && isEmpty(change.revoke)) {
        await roles.create(name, permissions);
        return { status: 201, body: { role, permissions: { kv: permissions } } };
      }
      if (isEmpty(permissions)) return ok(await roles.update(name, change));
      throw new Refusal(400, "Role JSON contains both permissions and grant/revoke");
    },
    DELETE: async () => {
      await roles.delete(name);
      return ok();
    },
  };
}

function ok(body?: object): V2Answer {
  return body === undefined ? { status: 200 } : { status: 200, body };
}

function isEmpty({ read, write }: Paths): boolean {
  return read.length === 0 && write.length === 0;
}

function expectName(kind: "User" | "Role", name: string, inPath: string): void {
  if (name === inPath) return;
  throw new Refusal(400, `${kind} JSON name does not match the name in the URL`);
}
