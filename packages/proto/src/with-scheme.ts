const SCHEME = /^[a-z][a-z\d+.-]*:\//i;

/** Adds a scheme, such as `http`, to an address that has none. */
export function withScheme(address: string, scheme: string): string {
  return SCHEME.test(address) ? address : `${scheme}://${address}`;
}
