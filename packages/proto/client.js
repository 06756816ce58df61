// The import path of the client in the first release.
export * from "@kvorum/client";
