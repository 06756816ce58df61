/** An npm registry on loopback, which forwards nothing. */
import { freePorts } from "../harness/free-ports.ts";
import { startCommand } from "../harness/run-command.ts";
import { waitFor } from "../harness/wait-for.ts";
import { Project } from "./project.ts";

export interface Registry {
  readonly url: string;
  readonly token: string;
  /** This token may publish only scoped packages. */
  readonly scopeToken: string;
  readonly readTags: (name: string) => Promise<unknown>;
  readonly stop: () => void;
}

const CONFIG = `
storage: storage
web: { enable: false }
auth: { htpasswd: { file: htpasswd } }
max_body_size: 100mb
packages:
  "@*/*": { access: $all, publish: $authenticated }
  "**": { access: $all, publish: owner }
`;

export async function startRegistry(): Promise<Registry> {
  const project = await Project.create([], ["verdaccio@6.1.6"]);
  project.write({ "config.yaml": CONFIG });
  const [port] = await freePorts(1);
  const url = `http://127.0.0.1:${port!}`;
  const args = ["node_modules/.bin/verdaccio", "--config=config.yaml", `--listen=${url}`];
  const child = startCommand(process.execPath, args, { cwd: project.dir, env: {} });
  child.stdout?.resume();
  const request = async (path: string, init?: RequestInit) =>
    (await (await fetch(`${url}/${path}`, init)).json()) as {
      token: string;
      "dist-tags"?: unknown;
    };
  const addUser = async (name: string): Promise<string> => {
    const body = JSON.stringify({ name, password: "password" });
    const headers = { "content-type": "application/json" };
    return (await request(`-/user/org.couchdb.user:${name}`, { method: "PUT", headers, body }))
      .token;
  };
  await waitFor(() => request("-/ping"), "the registry", { timeoutMs: 60_000 });
  return {
    url,
    token: await addUser("owner"),
    scopeToken: await addUser("member"),
    readTags: async (name) => (await request(name))["dist-tags"],
    stop: () => void child.kill("SIGKILL"),
  };
}
