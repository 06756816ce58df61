/** A real S3 server on loopback, with static keys and one bucket. MinIO is strict, and rclone is lax. */
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync } from "node:fs";
import { get } from "node:http";
import { delimiter, join } from "node:path";
import { makeTempDir } from "./cleanup.ts";
import { freePorts } from "./free-ports.ts";
import { minimalEnv, runCommand, startCommand } from "./run-command.ts";
import { stopProcess } from "./stop-process.ts";
import { PermanentError, waitFor } from "./wait-for.ts";

export const S3_SERVER_KINDS = ["minio", "rclone"] as const;
export type S3ServerKind = (typeof S3_SERVER_KINDS)[number];

export const MINIO_KMS_KEY_ID = "test-key";

const PACKAGES = { minio: "minio-server", rclone: "rclone", age: "age", "age-keygen": "age" };
const ACCESS_KEY = "kvorum-test-access-key";
const SECRET_KEY = "kvorum-test/secret+key";
const BUCKET = "backups";
const LOG_LENGTH_MAX = 4_000;

/** Looks in KVORUM_S3_PROGRAMS and on PATH, and otherwise installs conda-forge's build. */
export async function findS3Program(
  name: keyof typeof PACKAGES,
): Promise<{ skip: false; path: string } | { skip: string }> {
  const prefix = join(import.meta.dirname, "../../node_modules/.cache", PACKAGES[name]);
  const { KVORUM_S3_PROGRAMS = "", PATH = "" } = process.env;
  const candidates = [KVORUM_S3_PROGRAMS, ...PATH.split(delimiter), join(prefix, "bin")]
    .filter((directory) => directory !== "")
    .map((directory) => join(directory, name));
  if (!candidates.some(existsSync)) {
    const args = ["create", "-y", "-p", prefix, "-c", "conda-forge", PACKAGES[name]];
    await runCommand("micromamba", args, { env: process.env, timeoutMs: 600_000 }).catch(
      () => undefined,
    );
  }
  const path = candidates.find(existsSync);
  if (path !== undefined) return { skip: false, path };
  return { skip: `${name} is not in KVORUM_S3_PROGRAMS or PATH, and micromamba cannot install it` };
}

export class S3Server {
  readonly kind: S3ServerKind;
  readonly bucket: string = BUCKET;
  readonly endpoint: string;
  /** The variables that a client needs. They also keep it from using the user's own AWS settings. */
  readonly environment: Readonly<Record<string, string>>;
  readonly #program: string;
  readonly #directory = makeTempDir("s3");
  #child: ChildProcess | undefined;

  private constructor(kind: S3ServerKind, program: string, port: number) {
    this.kind = kind;
    this.#program = program;
    this.endpoint = `http://127.0.0.1:${port}`;
    this.environment = {
      AWS_ACCESS_KEY_ID: ACCESS_KEY,
      AWS_SECRET_ACCESS_KEY: SECRET_KEY,
      AWS_EC2_METADATA_DISABLED: "true",
      AWS_CONFIG_FILE: join(this.#directory, "no-config"),
      AWS_SHARED_CREDENTIALS_FILE: join(this.#directory, "no-credentials"),
    };
    // Both servers treat a directory as a bucket.
    mkdirSync(join(this.#directory, "data", BUCKET), { recursive: true });
  }

  /** Starts a server, or returns a skip reason. The caller must `kill` it. */
  static async start(
    kind: S3ServerKind,
  ): Promise<{ skip: false; server: S3Server } | { skip: string }> {
    const program = await findS3Program(kind);
    if (program.skip !== false) return program;
    const [port = 0] = await freePorts(1);
    const server = new S3Server(kind, program.path, port);
    await server.restart();
    return { skip: false, server };
  }

  /** The URL of a prefix or an object. */
  url(path: string): string {
    return `s3://${BUCKET}/${path}?endpoint=${this.endpoint}`;
  }

  /** Starts the server on the same port and data, after killing it if it runs. */
  async restart(): Promise<void> {
    await this.kill();
    const address = new URL(this.endpoint).host;
    const data = join(this.#directory, "data");
    const args =
      this.kind === "minio"
        ? ["server", "--quiet", "--address", address, data]
        : ["serve", "s3", "--addr", address, "--auth-key", `${ACCESS_KEY},${SECRET_KEY}`, data];
    const env = minimalEnv({
      HOME: this.#directory,
      MINIO_ROOT_USER: ACCESS_KEY,
      MINIO_ROOT_PASSWORD: SECRET_KEY,
      MINIO_KMS_SECRET_KEY: `${MINIO_KMS_KEY_ID}:${Buffer.alloc(32, 1).toString("base64")}`,
      MINIO_UPDATE: "off",
      MINIO_BROWSER: "off",
      // Otherwise MinIO rejects a directory on the root file system.
      MINIO_CI_CD: "on",
    });
    const child = (this.#child = startCommand(this.#program, args, { env }));
    let log = "";
    for (const stream of [child.stdout, child.stderr]) {
      stream?.on("data", (chunk: Buffer) => (log = (log + String(chunk)).slice(-LOG_LENGTH_MAX)));
    }
    const isReady = (): Promise<boolean> => {
      if (child.exitCode !== null) throw new PermanentError(`${this.kind} exited:\n${log}`);
      return this.#responds();
    };
    await waitFor(isReady, `${this.kind} to start`, { timeoutMs: 60_000 });
  }

  async kill(): Promise<void> {
    const child = this.#child;
    this.#child = undefined;
    if (child?.kill("SIGKILL") === true) await once(child, "close");
  }

  /** Makes the server accept connections without responding, until `resume`. */
  pause(): void {
    if (this.#child?.pid !== undefined) stopProcess(this.#child.pid);
  }

  resume(): void {
    this.#child?.kill("SIGCONT");
  }

  /** MinIO listens before it is initialized. */
  #responds(): Promise<boolean> {
    const path = this.kind === "minio" ? "/minio/health/cluster" : "/";
    return new Promise((resolve, reject) => {
      get(this.endpoint + path, { agent: false }, (response) => {
        resolve(response.resume().statusCode! < 500);
      }).on("error", reject);
    });
  }
}
