/** Signs for invitations and joining members, and finds a signer for members that hold no CA key. */
import { createPublicKey, type KeyObject } from "node:crypto";
import { EtcdError, GrpcCode, isUnspecifiedHost, type JoinRequest } from "@kvorum/proto";
import type { TlsSettings } from "../../config/tls-settings.ts";
import type { Env } from "../../base/env/env.ts";
import { toError } from "../../base/lib/error-code.ts";
import { failedPrecondition } from "../../base/lib/status-errors.ts";
import { readConfiguredFile } from "../../transport/tls/certificate-files.ts";
import { getFingerprint } from "../../transport/tls/fingerprint.ts";
import { formatKeys } from "./certificates.ts";
import {
  checkNames,
  readRequestedKey,
  requireSigningCa,
  servingCa,
  signInvitation,
  signMember,
} from "./issuer.ts";
import type { Keystore } from "./keystore.ts";
import { CA_KEY_FLAG, type Side, sideFlag, SIDES } from "./managed-files.ts";
import { getPeerHosts, withoutSharedNames, withSharedNames } from "./member-hosts.ts";
import type { Applicant, JoinerDescription, PkiMember, SignerOperations } from "./peer-protocol.ts";
import { choosePurposeForm } from "./purpose-form.ts";
import type { RenewerOptions } from "./renewer.ts";
import { memberLabel } from "./rotator.ts";

export interface AdmissionOptions extends Omit<RenewerOptions, "env"> {
  readonly tls: Readonly<Record<Side, TlsSettings>>;
  readonly sharesCaKey: boolean;
  readonly env: Pick<Env, "clock" | "fs">;
}

/** Throws an `EtcdError` if `der` is not a public key. */
function decodePublicKey(der: Uint8Array): KeyObject {
  try {
    return createPublicKey({ key: Buffer.from(der), format: "der", type: "spki" });
  } catch (cause) {
    const reason = "the joining member sent an invalid public key";
    throw new EtcdError(GrpcCode.InvalidArgument, reason, { cause });
  }
}

export class Admission implements SignerOperations {
  readonly #options: AdmissionOptions;

  constructor(options: AdmissionOptions) {
    this.#options = options;
  }

  /**
   * Returns this member if it has a CA key, or else a signer among its peers. Returns undefined if the operator issues
   * the certificates, and rejects if the cluster depends on a signer and has none that responds.
   */
  async findSigner(): Promise<SignerOperations | undefined> {
    const { local, cluster } = this.#options;
    const keystore = await local.refresh();
    const hasKey = keystore.cas.length > 0 || keystore.keyError !== undefined;
    const holders = new Set(local.state.holders.map(({ id }) => id));
    const candidates = cluster.members().filter(({ id }) => {
      return id !== cluster.localId && (keystore.isManaged || holders.has(id.toString(16)));
    });
    const ownError = await this.checkSigner().then(() => undefined, toError);
    if (ownError === undefined) return this;
    const ask = async (member: (typeof candidates)[number]): Promise<SignerOperations> => {
      const operations = cluster.connect(member);
      await operations.checkSigner({});
      return operations;
    };
    const signer = await Promise.any(candidates.map(ask)).catch(() => undefined);
    if (signer !== undefined) return signer;
    if (hasKey) throw ownError;
    if (!keystore.isManaged) return undefined;
    const known = candidates.filter(({ id }) => holders.has(id.toString(16))).map(memberLabel);
    const [start, remove] =
      known.length > 0
        ? [`start ${known.join(" or ")}`, "remove its holder and "]
        : ["send the request to a member that has the CA key", ""];
    throw failedPrecondition(
      `no signer can issue a certificate: ${start}; if every signer is lost, run on a member's host: ` +
        "kvorumctl cert restore-ca CA_BACKUP --identity KEYFILE --data-dir DIR; " +
        `if the CA key is lost, ${remove}run kvorumctl cert rotate-ca`,
    );
  }

  /**
   * Validates a joining member's key and finds a signer. The result obtains the member's files once it has an ID.
   * Returns undefined if the member needs none.
   */
  async prepareJoiner({
    name,
    hosts,
    csr,
    release,
  }: Pick<JoinRequest, "name" | "hosts" | "csr" | "release">): Promise<
    ((id: bigint) => Promise<Record<string, string>>) | undefined
  > {
    // A joining member that has its own certificates sends no key.
    if (csr.length === 0) return undefined;
    const key = await readRequestedKey(csr);
    const signer = await this.findSigner();
    if (signer === undefined) return undefined;
    await signer.checkSigner({ joiner: { name, hosts, release } });
    const encoded = key.export({ type: "spki", format: "der" }).toString("base64");
    return async (id: bigint): Promise<Record<string, string>> => {
      const joiner = { memberId: id.toString(16), name, hosts, publicKey: encoded };
      return (await signer.signJoiner({ ...joiner, canRenew: true })).files;
    };
  }

  async checkSigner({ joiner }: { readonly joiner?: Applicant } = {}): Promise<null> {
    const keystore = await this.#readSigner();
    if (joiner === undefined) return null;
    for (const side of SIDES) {
      await checkNames(servingCa(keystore, side), this.#joinerNames(joiner));
    }
    return null;
  }

  async signInvitation({
    publicKey,
    ...invitation
  }: Parameters<SignerOperations["signInvitation"]>[0]): Promise<{ readonly certificate: string }> {
    const keystore = await this.#readSigner();
    const ca = requireSigningCa(keystore, "client");
    const key = decodePublicKey(Buffer.from(publicKey, "base64"));
    return {
      certificate: await signInvitation(
        ca,
        { ...invitation, publicKey: key },
        choosePurposeForm(keystore),
      ),
    };
  }

  async signJoiner(joiner: JoinerDescription): Promise<{ readonly files: Record<string, string> }> {
    const { cluster, tls, env } = this.#options;
    const memberId = BigInt(`0x${joiner.memberId}`);
    await cluster.readBarrier();
    // Otherwise a member could obtain a certificate that stays valid after its own removal.
    const member = cluster.members().find(({ id, name }) => id === memberId && name === "");
    if (member === undefined) {
      throw failedPrecondition(`member ${joiner.memberId} is not joining the cluster`);
    }
    const keystore = await this.#readSigner();
    const files: Record<string, string> = {};
    for (const side of SIDES) {
      const { certFile, trustedCaFile, crlFile } = tls[side];
      if (certFile !== "") {
        files[sideFlag(side, "cert-file")] = await this.#sign(side, joiner, member, keystore);
      }
      const copied = {
        [sideFlag(side, "trusted-ca-file")]: trustedCaFile,
        [`${side}-crl-file`]: crlFile,
      };
      for (const [flag, path] of Object.entries(copied)) {
        const content = await readConfiguredFile(env.fs, path);
        if (content !== undefined) files[flag] = content.toString("latin1");
      }
    }
    if (this.#options.sharesCaKey) files[CA_KEY_FLAG] = await this.#shareKeys(joiner, keystore);
    return { files };
  }

  async #sign(
    side: Side,
    joiner: JoinerDescription,
    member: PkiMember,
    keystore: Keystore,
  ): Promise<string> {
    const { cluster, names, tls, ttlMs, env } = this.#options;
    const { lists } = names;
    const ca = servingCa(keystore, side);
    const { commonName, hosts } = this.#joinerNames(joiner);
    const isRenewed = ttlMs > 0 && tls.peer.trustedCaFile !== "";
    const subject = {
      memberId: member.id,
      commonName,
      hosts:
        side === "client"
          ? await withSharedNames(hosts, lists, { ca, advertised: hosts })
          : withoutSharedNames(hosts, lists.shared, getPeerHosts(member, cluster)),
      isClientPortOnly: side === "client" && lists.shared.length > 0,
      form: choosePurposeForm(keystore),
      restoredMs: keystore.restoredMs,
      publicKey: decodePublicKey(Buffer.from(joiner.publicKey, "base64")),
      notAfterMs: isRenewed ? env.clock.wallMs() + ttlMs : undefined,
    };
    return signMember(ca, subject, keystore.rotation);
  }

  #joinerNames({ name, hosts }: Pick<Applicant, "name" | "hosts">) {
    const { allowedNames, allowedHostnames } = this.#options.tls.peer;
    return {
      commonName: allowedNames[0] ?? name,
      // The hosts include those of listeners, which may be 0.0.0.0.
      hosts: [...hosts.filter((host) => !isUnspecifiedHost(host)), ...allowedHostnames.slice(0, 1)],
    };
  }

  async #shareKeys({ memberId: id, name }: JoinerDescription, { cas }: Keystore): Promise<string> {
    const holders = cas.map((ca) => ({ id, name, ca: getFingerprint(ca.certificate) }));
    await this.#options.local.merge({ holders });
    return formatKeys(cas.map(({ key }) => key));
  }

  async #readSigner(): Promise<Keystore> {
    const keystore = await this.#options.local.refresh();
    for (const side of SIDES) requireSigningCa(keystore, side);
    return keystore;
  }
}
