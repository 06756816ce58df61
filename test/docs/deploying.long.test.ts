/** The pages that set up a cluster on several hosts. */
import { testPage } from "./transcript/test-page.ts";

testPage("docs/configuration.md", "nsenter");
testPage("docs/secure-cluster.md", "nsenter");
testPage("docs/startup.md", "nsenter");
