/** Presents unusual client certificates, as OpenSSL's command line creates them, to both etcd and Kvorum. */
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { get } from "node:https";
import { join } from "node:path";
import { test } from "node:test";
import { makeTempDir } from "../harness/cleanup.ts";
import { Cluster } from "../harness/cluster.ts";
import { goTools } from "../harness/go-tools.ts";
import { expectDryRun } from "./operator.ts";

const hasOpenssl = String(spawnSync("openssl", ["version"]).stdout).startsWith("OpenSSL 3");
const skip = hasOpenssl ? (await goTools("etcd")).skip : "needs OpenSSL 3";
const cwd = makeTempDir("certificates");
const CA = "basicConstraints=critical,CA:TRUE";
/** OpenSSL rejects this key usage, so every certificate with it gets the second verification. */
const ODD = "keyUsage=keyEncipherment,dataEncipherment";
const NO_IDS = "authorityKeyIdentifier=none subjectKeyIdentifier=none";
let count = 0;

interface Issued {
  readonly path: string;
  readonly chain: string;
}

function issue(issuer: Issued | undefined, extensions: string, options = ""): Issued {
  const path = join(cwd, `c${count++}`);
  const openssl = (line: string) =>
    execFileSync("openssl", line.trim().split(" "), { stdio: "pipe" });
  writeFileSync(`${path}.ext`, extensions.replaceAll(" ", "\n"));
  openssl(
    `req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ${path}.key -out ${path}.csr -subj /CN=c${count}`,
  );
  const signer = issuer ? `-CA ${issuer.path} -CAkey ${issuer.path}.key` : `-key ${path}.key`;
  openssl(`x509 -req -in ${path}.csr ${signer} -extfile ${path}.ext -out ${path} ${options}`);
  return { path, chain: readFileSync(path, "utf8") + (issuer?.chain ?? "") };
}

function isAccepted(port: number, { path, chain: cert }: Issued): Promise<boolean> {
  const tls = { cert, key: readFileSync(`${path}.key`), rejectUnauthorized: false };
  const options = { ...tls, ciphers: "DEFAULT@SECLEVEL=0", agent: false };
  return new Promise((resolve) => {
    get(`https://127.0.0.1:${port}/version`, options, (response) =>
      resolve(response.resume().statusCode === 200),
    ).on("error", () => resolve(false));
  });
}

test("Kvorum accepts and rejects the same certificates as etcd", { skip }, async (t) => {
  const ca = issue(undefined, CA, "-subj /CN=ca");
  const impostor = issue(undefined, CA, "-subj /CN=ca");
  const accepted = {
    "no digitalSignature": issue(ca, ODD),
    "the CA's subject": issue(ca, `${ODD} ${NO_IDS}`, "-subj /CN=ca"),
    "any extended usage": issue(ca, "extendedKeyUsage=anyExtendedKeyUsage"),
    "Netscape's server type": issue(ca, "nsCertType=server"),
    "an intermediate CA": issue(issue(ca, `${CA},pathlen:0`), ODD),
  };
  const limited = issue(ca, `${CA} nameConstraints=permitted;DNS:a.test`);
  const rejected = {
    "another CA with the same name": issue(impostor, `${ODD} ${NO_IDS}`),
    "self-signed with the CA's name": impostor,
    expired: issue(ca, ODD, "-days -1"),
    "a negative serial number": issue(ca, ODD, "-set_serial -5"),
    "SHA-1": issue(ca, ODD, "-sha1"),
    "only for servers": issue(ca, `${ODD} extendedKeyUsage=serverAuth`),
    "an unknown critical extension": issue(ca, `${ODD} 1.2.3.4=critical,ASN1:NULL`),
    "issued by a leaf": issue(issue(ca, "basicConstraints=CA:FALSE"), ODD),
    "issued without basic constraints": issue(issue(ca, "keyUsage=keyCertSign"), ODD),
    "a CA that may not sign": issue(issue(ca, `${CA} keyUsage=cRLSign`), ODD),
    "an expired CA": issue(issue(ca, CA, "-days -1"), ODD),
    "a CA only for servers": issue(issue(ca, `${CA} extendedKeyUsage=serverAuth`), ODD),
    "too long a path": issue(issue(issue(ca, `${CA},pathlen:0`), CA), ODD),
    "a forbidden name": issue(limited, `${ODD} subjectAltName=DNS:b.test`),
  };
  const files = (prefix: string, { path }: Issued) => ({
    [`${prefix}cert-file`]: path,
    [`${prefix}key-file`]: `${path}.key`,
    [`${prefix}trusted-ca-file`]: ca.path,
  });
  const server = (host: string) => issue(ca, `subjectAltName=IP:${host} ${NO_IDS}`, "-subj /CN=ca");
  for (const kind of ["etcd", "kvorum"] as const) {
    const own = server("127.0.0.1");
    const cluster = await Cluster.create({
      size: 1,
      kind,
      flags: { ...files("", own), ...files("peer-", own) },
    });
    t.after(() => cluster.dispose());
    const member = cluster.member(0);
    for (const [flag, value] of Object.entries(member.flags)) {
      member.flags[flag] = value.replace("http:", "https:");
    }
    if (kind === "kvorum") {
      await expectDryRun(member, {}, 0, /peer TLS works/);
      await expectDryRun(member, files("peer-", server("127.0.0.2")), 1, /not in the cert's list/);
    }
    await member.start();
    const found = [];
    for (const [name, issued] of Object.entries({ ...accepted, ...rejected })) {
      if (await isAccepted(member.clientPort, issued)) found.push(name);
    }
    assert.deepEqual({ kind, found }, { kind, found: Object.keys(accepted) });
  }
});
