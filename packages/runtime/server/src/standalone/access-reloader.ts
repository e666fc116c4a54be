import { isDeepStrictEqual } from 'node:util';
import type { Api } from '@hypersync/api';
import { errorFrom, systemClock, type Clock } from '@hypersync/base';
import type { AuditLog, Log, NewNode, RevokedKey, SecurityProblem } from '@hypersync/host';
import type { NodeConfiguration } from '@hypersync/settings';
import type { ClientService, ClientToken, Credentials } from '@hypersync/network';
import { checkHandshake, checkTls, readTokens } from '../configuration/check-start.ts';
import { readCredentials } from '../configuration/key-files.ts';
import { TokenFileDigest } from '../security/token-comparison.ts';
import { ExpiryWarning } from './expiry-warning.ts';

/** The contents of a node's TLS files and token file. Each is null if it is not configured. */
interface Access {
  readonly credentials: Credentials | null;
  readonly tokens: readonly ClientToken[] | null;
}

/** The listeners that use certificates or tokens. */
interface Listeners {
  readonly node?: Pick<NewNode, 'reload'>;
  readonly clients?: Pick<ClientService, 'reload' | 'changeTokens'> | null;
  readonly etcd?: Pick<ClientService, 'reload' | 'changeTokens'> | null;
  readonly api?: Pick<Api, 'reload' | 'changeTokens'> | null;
}

interface ReloaderDeps {
  readonly log: Pick<Log, 'info' | 'warn' | 'error'>;
  readonly audit: Pick<AuditLog, 'note'>;
  readonly clock?: Clock;
}

const POLL_MS = 1000;

/**
 * Keeps a running node's certificates and tokens in step with their files. It polls their contents, because change
 * notifications miss the symlink swap with which Kubernetes updates a Secret, and do not work on network file systems.
 */
export class AccessReloader {
  readonly tokenFile = new TokenFileDigest();
  readonly #configuration: NodeConfiguration;
  readonly #deps: Required<ReloaderDeps>;
  #listeners: Listeners = {};
  #current: Access;
  /** What the previous poll found: the contents, or the reason why they could not be read. */
  #seen: Access | string;
  /** The last failure that was logged, so that polling does not repeat it. */
  #refusal: string | null = null;
  /** What the cluster has revoked. These entries come last, so that no line of the file overrides them. */
  #revoked: readonly ClientToken[] = [];
  readonly #expiry: ExpiryWarning;
  #queue = Promise.resolve();

  /** @throws If a file cannot be read or the token file is invalid. */
  constructor(configuration: NodeConfiguration, { log, audit, clock = systemClock }: ReloaderDeps) {
    this.#configuration = configuration;
    this.#deps = { log, audit, clock };
    this.#expiry = new ExpiryWarning(configuration, log);
    this.#seen = this.#current = this.#read();
    this.tokenFile.update(this.#current.tokens ?? []);
  }

  /** The credentials in force; null for plaintext. */
  get credentials(): Credentials | null {
    return this.#current.credentials;
  }

  /** The access list in force; null if no token file is configured and no key is revoked. */
  get tokens(): readonly ClientToken[] | null {
    const { credentials, tokens } = this.#current;
    // Without TLS there are no certificates, and a list would lock out the clients that have no token.
    return credentials === null || this.#revoked.length === 0 ? tokens : [...(tokens ?? []), ...this.#revoked];
  }

  /** The last reload if it failed, and a certificate that is about to expire. */
  get problems(): readonly SecurityProblem[] {
    const expiring = this.#expiry.warning;
    return [
      ...(this.#refusal === null ? [] : [{ kind: 'credentials-refused', message: this.#refusal } as const]),
      ...(expiring === null ? [] : [{ kind: 'certificate-expiring', message: expiring } as const]),
    ];
  }

  /** Makes the listeners refuse these keys, also on the connections that are open. */
  revoke(keys: readonly RevokedKey[]): void {
    const revoked = keys.map(({ name, sha256 }): ClientToken => ({ name, sha256, role: 'none' }));
    if (isDeepStrictEqual(revoked, this.#revoked)) return;
    this.#revoked = revoked;
    if (this.credentials !== null) this.#apply(this.#listeners, { credentials: null, tokens: this.tokens ?? [] });
  }

  /** Adds listeners once they are open, and gives them what is in force, which may have changed while they opened. */
  attach(listeners: Listeners): void {
    this.#listeners = { ...this.#listeners, ...listeners };
    this.#apply(listeners, { ...this.#current, tokens: this.tokens });
  }

  /** Starts polling. Returns a function that stops it. */
  watch(): () => Promise<void> {
    const timer = setInterval(() => void this.poll(), POLL_MS).unref();
    return () => {
      clearInterval(timer);
      return this.#queue;
    };
  }

  /** Reloads the files now and logs the result. If any of them is invalid, nothing changes. Never rejects. */
  reload(): Promise<void> {
    return this.#enqueue(async () => {
      this.#refusal = null;
      await this.#adopt(this.#read());
    });
  }

  /**
   * Reloads the files if they changed and two polls in a row found the same, so that a file is not taken while it is
   * being written. Refused files are tried again, because a certificate may not have been valid yet. Never rejects.
   */
  poll(): Promise<void> {
    return this.#enqueue(async () => {
      this.#expiry.check(this.credentials, this.#deps.clock.now());
      const before = this.#seen;
      try {
        this.#seen = this.#read();
      } catch (thrown) {
        this.#seen = errorFrom(thrown).message;
        if (this.#seen === before) throw thrown;
        return;
      }
      if (!isDeepStrictEqual(this.#seen, before)) return;
      if (isDeepStrictEqual(this.#seen, this.#current)) this.#refusal = null;
      else await this.#adopt(this.#seen);
    });
  }

  #enqueue(task: () => Promise<void>): Promise<void> {
    this.#queue = this.#queue.then(task).catch((thrown: unknown) => this.#logRefusal(thrown));
    return this.#queue;
  }

  #read(): Access {
    return { credentials: readCredentials(this.#configuration), tokens: readTokens(this.#configuration) };
  }

  async #adopt(next: Access): Promise<void> {
    const { log, audit, clock } = this.#deps;
    // Only what changed is checked and applied. An expired certificate then does not block the revocation of a token,
    // and a renewal does not end event streams.
    const changed = <K extends keyof Access>(key: K): Access[K] | null =>
      isDeepStrictEqual(next[key], this.#current[key]) ? null : next[key];
    const changes = { credentials: changed('credentials'), tokens: changed('tokens') };
    checkTls(this.#configuration, changes.credentials, clock.now());
    await checkHandshake(this.#configuration, changes.credentials);
    this.#apply(this.#listeners, { ...changes, tokens: changes.tokens && [...changes.tokens, ...this.#revoked] });
    this.#current = next;
    if (changes.tokens !== null) this.tokenFile.update(changes.tokens);
    this.#refusal = null;
    const access = (next.tokens ?? []).map(({ name, role }) => `${role} ${name}`);
    audit.note({ by: 'local', event: 'access.read', facts: { access } });
    log.info({ event: 'access.read' }, 'The node reloaded its certificates and tokens.');
  }

  #apply({ node, clients, etcd, api }: Listeners, { credentials, tokens }: Access): void {
    if (credentials !== null) {
      node?.reload(credentials);
      clients?.reload(credentials);
      etcd?.reload(credentials);
      api?.reload(credentials);
    }
    if (tokens !== null) for (const service of [clients, etcd, api]) service?.changeTokens(tokens);
  }

  #logRefusal(thrown: unknown): void {
    const { code, message } = errorFrom(thrown);
    const refusal = `The reload failed, and the previous certificates and tokens stay in use. ${code}: ${message}`;
    if (refusal === this.#refusal) return;
    this.#refusal = refusal;
    this.#deps.log.error({ event: 'access.refused', code }, refusal);
  }
}
