import type { Scenario } from "../scenario.ts";

/** `member ok-to-stop`, `cluster exec` and `cluster roll` on one member, which nothing here restarts. */
export const roll: Scenario = {
  name: "roll",
  members: 1,
  kvorumctlOnly: true,
  steps: [
    "member ok-to-stop",
    "member ok-to-stop nobody",
    "member ok-to-stop {name}",
    "member ok-to-stop {member} -o json",
    "member ok-to-stop {name} --timeout 1",
    "cluster exec true",
    "cluster exec --dry-run -- ssh {host} echo {id}",
    {
      run: "cluster exec -- sh -c 'echo $KVORUM_MEMBER_HOST; cat'",
      input: "kept\n",
      process: true,
    },
    { run: "cluster exec -o json -- sh -c 'echo noise; exit 3'", process: true },
    "cluster roll",
    "cluster roll --settle 5 --timeout 1 -- true",
    "cluster roll -- true",
    "cluster roll --dry-run -- ssh {host} sudo systemctl restart kvorum",
  ],
};
