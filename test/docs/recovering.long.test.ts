/** The pages that bring a cluster back. */
import { testPage } from "./transcript/test-page.ts";

testPage("docs/snapshots.md", "nsenter");
testPage("docs/backup.md", "nsenter");
testPage("docs/recovery.md", "nsenter");
