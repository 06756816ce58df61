// kvorumctl selects its commands by the name of the file that was started.
require("../kvorumctl");
