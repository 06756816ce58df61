/** Checks that a certificate is the same user as on etcd, however its subject is encoded. */
import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import { goTools } from "../harness/go-tools.ts";
import { type Identity, Server } from "./access/server.ts";

const tools = await goTools("etcd");
const ADMIN: Identity = { label: "admin", certificate: "root" };

function der(tag: number, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  return Buffer.concat([Buffer.from([tag, content.length]), content]);
}

const attribute = (type: number, tag: number, value: Buffer): Buffer =>
  der(0x30, der(6, Buffer.from([0x55, 4, type])), der(tag, value));
const cn = (text: string, tag = 0x0c): Buffer => attribute(3, tag, Buffer.from(text));
const bmp = (text: string): Buffer => attribute(3, 0x1e, Buffer.from(text, "utf16le").swap16());
const organization = (text: string): Buffer => attribute(10, 0x0c, Buffer.from(text));

/** The fields of a request are strings of bytes. */
const toField = (name: string): string => Buffer.from(name).toString("latin1");

const LITERAL_NAMES = ["a,b+c", 'a\\"b', " ann", "ann ", "#ann", "é", "\uFEFFann", "ann\0", "ANN"];
const USERS = ["ann", "bob", "ann,bob", "a\\,b\\+c", "e\u0301", ...LITERAL_NAMES];

/** Each subject is a list of RDNs, followed by the user that it names. */
const SUBJECTS: Readonly<Record<string, readonly [Buffer[][], string | undefined]>> = {
  ...Object.fromEntries(LITERAL_NAMES.map((name) => [JSON.stringify(name), [[[cn(name)]], name]])),
  "several names": [[[cn("ann")], [cn("bob")]], "bob"],
  "several names, of which the last is empty": [[[cn("ann")], [cn("")]], undefined],
  "a multi-valued RDN": [[[cn("ann"), organization("bob")]], "ann"],
  "two names in one RDN": [[[cn("ann"), cn("bob")]], "bob"],
  "a name inside another attribute": [[[organization("x\nCN=ann")]], undefined],
  PrintableString: [[[cn("ann", 0x13)]], "ann"],
  IA5String: [[[cn("ann", 0x16)]], "ann"],
  T61String: [[[attribute(3, 0x14, Buffer.from("é", "latin1"))]], "é"],
  "UTF-8 in a T61String": [[[cn("é", 0x14)]], undefined],
  BMPString: [[[bmp("é")]], "é"],
  "a BMPString with a terminator": [[[bmp("ann\0")]], "ann"],
  "a BMPString with a byte order mark": [[[bmp("\uFEFFann")]], "\uFEFFann"],
  "an empty subject": [[], undefined],
};

describe("the user of a certificate", { skip: tools.skip }, () => {
  const servers: Server[] = [];
  after(() => Promise.all(servers.map((server) => server.dispose())));

  before(async () => {
    for (const kind of ["etcd", "kvorum"] as const) {
      const server = await Server.start(kind, "simple");
      servers.push(server);
      for (const name of ["root", ...USERS]) {
        await server.call(ADMIN, "UserAdd", {
          name: toField(name),
          options: { no_password: true },
        });
      }
      await server.call(ADMIN, "UserGrantRole", { user: "root", role: "root" });
      assert.equal((await server.call(ADMIN, "AuthEnable", {})).code, 0);
    }
  });

  for (const [label, [rdns, user]] of Object.entries(SUBJECTS)) {
    test(label, async () => {
      const subject = der(0x30, ...rdns.map((rdn) => der(0x31, ...rdn)));
      const identity = { label, certificate: label, subject };
      for (const server of servers) {
        // A user without roles can read only its own record.
        const results = await Promise.all(
          USERS.map((name) => server.call(identity, "UserGet", { name: toField(name) })),
        );
        const readable = USERS.filter((_, i) => results[i]!.code === 0);
        assert.deepEqual(readable, user === undefined ? [] : [user]);
        assert.equal((await server.call(identity, "Status", {})).text, "");
      }
    });
  }
});
