/** Recognizes age identities and PEM private keys, so that one given to the wrong option is not printed or stored. */
const PRIVATE_KEY =
  /AGE-(?:SECRET-KEY|PLUGIN)-[\w+.-]{0,40}1[0-9A-Z]{6,}|-{0,5}BEGIN [A-Z0-9 ]{0,20}PRIVATE KEY-.*?(?:END [A-Z0-9 ]{0,20}PRIVATE KEY-+|$)/gis;

export function hasPrivateKey(text: string): boolean {
  return text.search(PRIVATE_KEY) >= 0;
}

export function hidePrivateKeys(text: string): string {
  return text.replace(PRIVATE_KEY, "<private key>");
}
