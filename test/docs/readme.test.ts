/** test/e2e/quick-start.ts runs the README's `npx` commands, from a fresh checkout. */
import { testPage } from "./transcript/test-page.ts";

testPage("README.md");
