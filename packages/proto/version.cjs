// The root package.json is the only place that states the version. This file is CommonJS because importing JSON prints
// a warning on some supported Node.js releases.
exports.VERSION = require("../../package.json").version;
