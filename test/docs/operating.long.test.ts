/** The pages that change a secure cluster. */
import { testPage } from "./transcript/test-page.ts";

testPage("docs/membership.md", "nsenter");
testPage("docs/upgrade.md", "nsenter");
testPage("docs/tls.md", "nsenter");
testPage("docs/shared-names.md", "nsenter");
