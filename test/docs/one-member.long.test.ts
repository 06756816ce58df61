/** The pages whose examples need one member. */
import { testPage } from "./transcript/test-page.ts";

testPage("docs/cli.md");
testPage("docs/contexts.md");
testPage("docs/history.md");
testPage("docs/auth.md");
testPage("docs/disk-space.md");
testPage("docs/traffic.md");
testPage("docs/monitoring.md", "curl");
