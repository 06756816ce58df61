/** Decides which endpoints a client may reach without TLS, so that a member list cannot take its credentials out of TLS. */
import { type Endpoint, parseEndpoint } from "../net/endpoint.ts";

export interface PlaintextSettings {
  readonly hasTls: boolean;
  /** True if the client sends a token or a password. */
  readonly hasCredentials: boolean;
}

export class PlaintextPolicy {
  readonly #settings: PlaintextSettings;
  /** The targets of the plaintext endpoints that the user has given. */
  readonly #given = new Set<string>();
  #usesTls = false;

  constructor(given: readonly string[], settings: PlaintextSettings) {
    this.#settings = settings;
    this.addGiven(given);
  }

  addGiven(endpoints: readonly string[]): void {
    for (const text of endpoints) {
      const { isSecure, target } = parseEndpoint(text, this.#settings.hasTls);
      if (isSecure) this.#usesTls = true;
      else this.#given.add(target);
    }
  }

  /** True for a plaintext URL that the user has not given, if the user has given an endpoint with TLS. */
  isDowngrade(text: string): boolean {
    const { isSecure, target } = parseEndpoint(text, this.#settings.hasTls);
    return this.#usesTls && !isSecure && !this.#given.has(target);
  }

  /**
   * A client with credentials dials a downgrade with TLS instead of refusing it, because a member that is being
   * secured serves both protocols on the port that it still advertises as http://.
   */
  resolve(text: string): Endpoint {
    const endpoint = parseEndpoint(text, this.#settings.hasTls);
    const isUpgraded = this.#settings.hasCredentials && this.isDowngrade(text);
    return isUpgraded ? { ...endpoint, isSecure: true, isUpgraded } : endpoint;
  }
}
