/** Completion in bash, on a terminal. */
import { testShell } from "./completion-shells.ts";

testShell("bash", ["--norc"]);
