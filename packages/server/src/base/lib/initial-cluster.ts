import { parseUrlList, withoutPasswordInError } from "./member-url.ts";

export interface InitialMember {
  readonly name: string;
  readonly peerURLs: readonly string[];
}

/**
 * Parses `--initial-cluster`: `name=url,name=url,…`. A name may appear several times, with one URL each. Empty items
 * are skipped, and each member's URLs are sorted. Throws `ValueError` with etcd's message for an invalid URL.
 */
export function parseInitialCluster(text: string): InitialMember[] {
  const listed = new Map<string, string[]>();
  for (const item of text.split(",")) {
    if (item === "") continue;
    const equals = item.indexOf("=");
    const name = equals < 0 ? item : item.slice(0, equals);
    listed.getOrInsert(name, []).push(equals < 0 ? "" : item.slice(equals + 1));
  }
  return [...listed].map(([name, urls]) => ({
    name,
    peerURLs: withoutPasswordInError(text, () => parseUrlList(urls.join(","))).map(
      (url) => url.text,
    ),
  }));
}
