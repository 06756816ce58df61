/** Tests bash completion on a pseudo-terminal. */
import { testShell } from "./completion-shells.ts";

testShell("bash", ["--norc"]);
