import { isDeepStrictEqual } from 'node:util';
import { parseTokens, remainingTokens, type Api } from '@hypersync/api';
import {
  errorFrom,
  isHyperSyncError,
  LIMITS,
  readUserText,
  systemClock,
  type Clock,
  type HyperSyncError,
} from '@hypersync/base';
import type { AuditLog, ExpiringCertificate, Log, NewNode, Node, SecurityProblem } from '@hypersync/host';
import type { NodeConfiguration } from '@hypersync/settings';
import type { ClientService, ClientToken, Credentials } from '@hypersync/network';
import type { CertificateCheck } from '@hypersync/network/server';
import { checkHandshake, checkTls, readTokens } from '../configuration/check-start.ts';
import { readCredentials } from '../configuration/key-files.ts';
import { ExpiryWatch } from '../security/expiry-watch.ts';
import { createListenerCheck } from '../security/listener-check.ts';
import { TokenFileDigest } from '../security/token-comparison.ts';
import { ExpiryWarning } from './expiry-warning.ts';

/** The certificates and the access list. Each is null if it is not configured, or in a change, if it stays. */
interface Access {
  readonly credentials: Credentials | null;
  readonly tokens: readonly ClientToken[] | null;
}

/** The contents of the TLS files and of the token file. They are read apart, so that neither can block the other. */
interface Files {
  readonly credentials: Credentials | HyperSyncError | null;
  readonly tokens: string | HyperSyncError | null;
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
  readonly check: CertificateCheck;
  readonly #configuration: NodeConfiguration;
  readonly #deps: Required<ReloaderDeps>;
  #listeners: Listeners = {};
  #current: Access;
  /** What the previous poll found. */
  #seen: Files;
  /** The files that are in force; null if the last reload has failed. */
  #adopted: Files | null;
  /** The last failure that was logged, so that polling does not repeat it. */
  #refusal: string | null = null;
  #tokens: readonly ClientToken[] | null = null;
  readonly #expiry: ExpiryWarning;
  #others: ExpiryWatch | null = null;
  #queue = Promise.resolve();

  /** @throws If a file cannot be read or the token file is invalid. */
  constructor(configuration: NodeConfiguration, { log, audit, clock = systemClock }: ReloaderDeps) {
    this.#configuration = configuration;
    this.#deps = { log, audit, clock };
    this.#expiry = new ExpiryWarning(configuration, log);
    this.#seen = this.#adopted = this.#read();
    this.#current = { credentials: readCredentials(configuration), tokens: readTokens(configuration) };
    this.tokenFile.update(this.#current.tokens ?? []);
    this.check = createListenerCheck(log, clock);
    this.check.onChange(() => this.#updateTokens());
    this.#updateCheck(this.#current);
  }

  /** The credentials in force; null for plaintext. */
  get credentials(): Credentials | null {
    return this.#current.credentials;
  }

  /** The access list in force; null if no token file is configured. */
  get tokens(): readonly ClientToken[] | null {
    return this.#tokens;
  }

  /** The last reload if it failed, and the certificates that are about to expire. */
  get problems(): readonly SecurityProblem[] {
    return [
      ...(this.#refusal === null ? [] : [{ kind: 'credentials-refused', message: this.#refusal } as const]),
      ...this.#expiry.warnings.map((message) => ({ kind: 'certificate-expiring', message }) as const),
      ...(this.#others?.problems ?? []),
    ];
  }

  get expiring(): readonly ExpiringCertificate[] {
    return this.#others?.expiring ?? [];
  }

  /** Also watches the certificates of clients and other members, until the result is disposed of. */
  watchExpiries(node: Node): Disposable | null {
    this.#others = this.credentials && new ExpiryWatch(node, { ...this.#deps, check: this.check, own: this.#expiry });
    return this.#others;
  }

  /**
   * Adds listeners that have opened. They get the current certificates and tokens, which may have changed while they
   * were opening.
   */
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

  /** Reloads the files now and logs the result. Never rejects. */
  reload(): Promise<void> {
    return this.#enqueue(async () => {
      this.#refusal = null;
      await this.#adopt(this.#read());
    });
  }

  /**
   * Reloads changed files once two polls in a row have read the same contents, so that a file is not used while it is
   * being written. Refused files are tried again, because a certificate may not have been valid yet. Never rejects.
   */
  poll(): Promise<void> {
    return this.#enqueue(async () => {
      this.#expiry.check(this.credentials, this.#deps.clock.now());
      const before = this.#seen;
      this.#seen = this.#read();
      if (isSame(this.#seen, before) && !isSame(this.#seen, this.#adopted)) await this.#adopt(this.#seen);
    });
  }

  #enqueue(task: () => Promise<void>): Promise<void> {
    this.#queue = this.#queue.then(task).catch((thrown: unknown) => this.#logRefusal(thrown));
    return this.#queue;
  }

  #read(): Files {
    const { apiTokens: path } = this.#configuration;
    return {
      credentials: orError(() => readCredentials(this.#configuration)),
      tokens: path === null ? null : orError(() => readUserText(path, LIMITS.configBytes)),
    };
  }

  /**
   * Applies what has changed, so that a renewal does not end event streams.
   * @throws The first problem, after everything else has been applied.
   */
  async #adopt(files: Files): Promise<void> {
    const { log, audit } = this.#deps;
    this.#adopted = null;
    const problem = this.#adoptTokens(files.tokens);
    await this.#adoptCredentials(files.credentials);
    if (problem !== null) throw problem;
    this.#adopted = files;
    this.#refusal = null;
    const access = (this.#current.tokens ?? []).map(({ name, role }) => `${role} ${name}`);
    audit.note({ by: 'local', event: 'access.read', facts: { access } });
    log.info({ event: 'access.read' }, 'The node reloaded its certificates and tokens.');
  }

  /** Returns why the file is unusable, or null. The revocations in an invalid file take effect all the same. */
  #adoptTokens(text: Files['tokens']): HyperSyncError | null {
    if (typeof text !== 'string') return text;
    const parsed = orError(() => parseTokens(text, this.#configuration.apiTokens!));
    const tokens = isHyperSyncError(parsed) ? remainingTokens(this.#current.tokens!, text) : parsed;
    if (!isDeepStrictEqual(tokens, this.#current.tokens)) {
      this.#current = { ...this.#current, tokens };
      this.#updateCheck({ credentials: null, tokens });
      this.tokenFile.update(tokens);
    }
    return isHyperSyncError(parsed) ? parsed : null;
  }

  async #adoptCredentials(credentials: Files['credentials']): Promise<void> {
    if (isHyperSyncError(credentials)) throw credentials;
    if (isDeepStrictEqual(credentials, this.#current.credentials)) return;
    checkTls(this.#configuration, credentials, this.#deps.clock.now());
    await checkHandshake(this.#configuration, credentials);
    this.#apply(this.#listeners, { credentials, tokens: null });
    this.#current = { ...this.#current, credentials };
    this.#updateCheck({ credentials, tokens: null });
  }

  #updateCheck({ credentials, tokens }: Access): void {
    if (tokens !== null) this.check.setTokens(tokens);
    if (credentials !== null) this.check.setCredentials(credentials);
  }

  /**
   * Passes the access list to the listeners. A key that the cluster has revoked stays revoked, whatever the file says.
   */
  #updateTokens(): void {
    const inForce = (token: ClientToken): ClientToken =>
      this.check.isRevoked(token.sha256) ? { ...token, role: 'none' } : token;
    const tokens = this.#current.tokens?.map(inForce) ?? null;
    if (isDeepStrictEqual(tokens, this.#tokens)) return;
    this.#tokens = tokens;
    this.#apply(this.#listeners, { credentials: null, tokens });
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
    const refusal = `The reload failed, so the node takes no new certificate or token from the file concerned. ${code}: ${message}`;
    if (refusal === this.#refusal) return;
    this.#refusal = refusal;
    this.#deps.log.error({ event: 'access.refused', code }, refusal);
  }
}

function orError<T>(read: () => T): T | HyperSyncError {
  try {
    return read();
  } catch (thrown) {
    return errorFrom(thrown);
  }
}

/** Compares the files' contents, and the messages of errors. */
function isSame(one: Files, other: Files | null): boolean {
  const valuesOf = (files: Files): readonly unknown[] =>
    [files.credentials, files.tokens].map((value) => (isHyperSyncError(value) ? [value.message] : value));
  return other !== null && isDeepStrictEqual(valuesOf(one), valuesOf(other));
}
