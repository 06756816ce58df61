/** A certificate for 127.0.0.1 and localhost. */
import { readFileSync } from "node:fs";
import { TestCa } from "../../packages/server/src/tls/testing/test-ca.ts";
import { temporaryFolder } from "../harness/cleanup.ts";

export interface Certificate {
  readonly key: Buffer;
  readonly cert: Buffer;
  readonly certFile: string;
  readonly keyFile: string;
  /** The CA certificate file, for clients to trust. */
  readonly caFile: string;
}

export function makeCertificate(): Certificate {
  const folder = temporaryFolder("certificate");
  const authority = new TestCa();
  const { certFile, keyFile } = authority.issueFiles(folder, "server");
  const caFile = authority.writeFile(folder);
  return { key: readFileSync(keyFile), cert: readFileSync(certFile), certFile, keyFile, caFile };
}
