/** @file The directory of an issuer. It is flat, so that root never follows a link that the service could plant. */
import { createPrivateKey, type X509Certificate } from 'node:crypto';
import { existsSync, readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { codes, HyperSyncError, LIMITS, readUserText, type Clock, type Random } from '@hypersync/base';
import { count, flag, list, nullable, optional, record, text, type Shape } from '@hypersync/base/shape';
import type { KeyPair } from '@hypersync/network';
import { certificatesIn, createAuthority } from '@hypersync/network/issuing';
import { readRecord, writeOwned, writeRecord } from './files.ts';
import { authorityId, digestOf, listOtherRecords, recordKey, revokeKeys } from './issued.ts';
import { AUTHORITY_NAME } from './lifetime.ts';
import { MEMBER, type Member } from './protocol.ts';

/** What the operator has configured for an issuer. */
export interface IssuerSettings {
  /** The `host:port` at which other hosts reach the issuer. */
  readonly address: string;
  readonly certificateLifetimeMs: number;
}

/** One use of an invitation. */
export interface Use {
  readonly invitation: string;
  readonly member: Member;
  /** Whether the host has yet to become a member. Only a pending use lets a host join. */
  readonly isPending: boolean;
  /** The signing key of the member whose place the host takes. */
  readonly predecessor?: string | undefined;
}

/** What the issuer remembers. Only the service changes it. */
export interface IssuerState {
  /** The latest epoch that a member has reported. */
  readonly epoch?: number | undefined;
  readonly mechanism: string;
  /** The number of founders. It is 0 for an issuer that took over a running cluster. */
  readonly expect: number;
  readonly founders: readonly Member[];
  /**
   * The members at the last contact. They can renew their certificates even while expired certificates keep the cluster
   * down.
   */
  readonly members: readonly Member[];
  /**
   * The member on the issuer's host. The issuer calls it over loopback, because a NAT may make its public address
   * unreachable from there.
   */
  readonly localMember: string | null;
  readonly uses: readonly Use[];
  /** The members that trust this CA, and those that also have a certificate from it. */
  readonly trusting: readonly string[];
  readonly renewed: readonly string[];
}

const SETTINGS = record<IssuerSettings>({ address: text, certificateLifetimeMs: count });
const STATE = record<IssuerState>({
  epoch: optional(count),
  mechanism: text,
  expect: count,
  founders: list(MEMBER),
  members: list(MEMBER),
  localMember: nullable(text),
  uses: list(record<Use>({ invitation: text, member: MEMBER, isPending: flag, predecessor: optional(text) })),
  trusting: list(text),
  renewed: list(text),
});

interface NewIssuer extends Pick<IssuerState, 'mechanism' | 'expect' | 'members' | 'localMember'> {
  readonly settings: IssuerSettings;
  /** The CAs that the members trust so far, as PEM. */
  readonly previousAuthorities?: string;
}

/** The name of the file that exists once the operator has agreed to retire the old CA. */
const FINISHING = 'finishing';

/** The content of a file, and the time of its last change. */
interface Parsed<T> {
  readonly changed: number;
  readonly value: T;
}

/** File times can be coarse, so a file that is younger than this may change again and keep its time. */
const SETTLING_MS = 2000;

/** Reads and writes the files of an issuer: its CAs, settings and state. */
export class IssuerFolder {
  readonly path: string;
  /** The files that `readAll` has parsed, by kind and name. */
  readonly #parsed = new Map<string, ReadonlyMap<string, Parsed<unknown>>>();

  constructor(path: string) {
    this.path = path;
  }

  /** Whether the directory holds an issuer. The settings are written last, so an interrupted `create` leaves none. */
  get exists(): boolean {
    return existsSync(this.file('issuer.json'));
  }

  file(name: string): string {
    return join(this.path, name);
  }

  /**
   * Creates a CA in the directory, which must exist. If the directory holds the CA that is being replaced, that CA's
   * key, the key records and the invitations stay. Otherwise the directory is emptied.
   */
  create({ settings, previousAuthorities, ...state }: NewIssuer, clock: Clock, random: Random): void {
    const [replaced] = previousAuthorities === undefined ? [] : certificatesIn(previousAuthorities);
    const key = replaced && this.#keyOf(replaced);
    const uses = key === undefined || !this.exists ? [] : this.readState().uses;
    if (key === undefined) this.clear();
    else {
      for (const name of ['issuer.json', FINISHING]) rmSync(this.file(name), { force: true });
      writeOwned(this.file('previous-ca.key'), key, 0o600);
    }
    if (previousAuthorities !== undefined) writeOwned(this.file('previous-ca.crt'), previousAuthorities, 0o600);
    const name = `${AUTHORITY_NAME} ${Buffer.from(random.bytes(4)).toString('hex')}`;
    const created = createAuthority(name, clock.now(), random);
    writeOwned(this.file('ca.key'), created.key, 0o600);
    writeOwned(this.file('ca.crt'), created.certificate, 0o600);
    this.writeState({ ...state, founders: [], uses, trusting: [], renewed: [] });
    this.writeSettings(settings);
  }

  /** Makes a restored issuer found a new cluster. The clients stay, and the former members are revoked. */
  refound({ settings, ...state }: Omit<NewIssuer, 'previousAuthorities'>): void {
    revokeKeys(this, ({ role }) => role === 'member');
    this.writeState({ ...state, founders: [], uses: [], trusting: [], renewed: [] });
    this.writeSettings(settings);
  }

  clear(): void {
    rmSync(this.file('issuer.json'), { force: true });
    for (const name of readdirSync(this.path)) rmSync(this.file(name), { recursive: true });
  }

  readSettings(): IssuerSettings {
    return this.#require('issuer.json', SETTINGS);
  }

  writeSettings(settings: IssuerSettings): void {
    writeRecord(this.file('issuer.json'), settings);
  }

  readState(): IssuerState {
    return this.#require('state.json', STATE);
  }

  writeState(state: IssuerState): void {
    writeRecord(this.file('state.json'), state);
  }

  /** Removes founders before the founding, and frees their invitations. The service must be stopped. */
  dropFounders(names: readonly string[]): void {
    const state = this.readState();
    const stays = ({ id }: Member): boolean => !names.includes(id);
    const uses = state.uses.filter(({ member }) => stays(member));
    this.writeState({ ...state, founders: state.founders.filter(stays), uses });
  }

  readAuthority(): KeyPair {
    return { certificate: this.#readPem('ca.crt'), key: this.#readPem('ca.key') };
  }

  /** Returns the CAs that the current CA replaces, newest first, unless they have been retired. */
  readPrevious(): readonly X509Certificate[] {
    if (!existsSync(this.file('previous-ca.crt'))) return [];
    const retired = listOtherRecords(this).map(({ sha256 }) => sha256);
    return certificatesIn(this.#readPem('previous-ca.crt')).filter((ca) => !retired.includes(digestOf(ca.publicKey)));
  }

  /** Returns the CA that is being replaced with its key, or null if the issuer does not have that key. */
  readPreviousAuthority(): KeyPair | null {
    const [previous] = this.readPrevious();
    const key = previous && this.#keyOf(previous);
    return key === undefined ? null : { certificate: previous!.toString(), key };
  }

  /** Whether the members still trust a CA that the current CA replaces. */
  get isReplacing(): boolean {
    return this.readPrevious().length > 0;
  }

  get isFinishing(): boolean {
    return existsSync(this.file(FINISHING));
  }

  /** Returns the content of every member's CA file. */
  readTrusted(): string {
    return this.#readPem('ca.crt') + this.readPrevious().join('');
  }

  /** Lets the members move to the new CA. Clients that do not trust the new CA then lose access. */
  finishChange(): void {
    writeOwned(this.file(FINISHING), '', 0o600);
  }

  retirePrevious(): void {
    for (const ca of this.readPrevious()) {
      const [sha256, authority, expires] = [digestOf(ca.publicKey), authorityId(ca), ca.validToDate.getTime()];
      recordKey(this, {
        sha256,
        name: `ca-${authority}`,
        role: 'authority',
        authority,
        issued: 0,
        expires,
        isRevoked: true,
      });
    }
    for (const name of ['previous-ca.key', 'previous-ca.crt', FINISHING]) rmSync(this.file(name), { force: true });
  }

  /**
   * Reads the files `<kind>-<id>.json`. There is one for each client, and every request needs them several times, so
   * only those that have changed are parsed again.
   */
  readAll<T>(kind: string, shape: Shape<T>): readonly T[] {
    const names = readdirSync(this.path).filter((name) => name.startsWith(`${kind}-`) && name.endsWith('.json'));
    const before = this.#parsed.get(kind) as ReadonlyMap<string, Parsed<T>> | undefined;
    const after = new Map<string, Parsed<T>>();
    this.#parsed.set(kind, after);
    const settled = Date.now() - SETTLING_MS;
    return names.flatMap((name) => {
      const path = `${this.path}/${name}`;
      const changed = statSync(path, { throwIfNoEntry: false })?.ctimeMs;
      if (changed === undefined) return [];
      const known = before?.get(name);
      const value = known?.changed === changed ? known.value : readRecord(path, shape);
      if (value !== null && changed < settled) after.set(name, { changed, value });
      return value ?? [];
    });
  }

  /** Returns the private key of a CA if the directory has it. A damaged key counts as lost. */
  #keyOf(ca: X509Certificate): string | undefined {
    const keys = ['ca.key', 'previous-ca.key']
      .filter((name) => existsSync(this.file(name)))
      .map((name) => this.#readPem(name));
    return keys.find((key) => {
      try {
        return ca.checkPrivateKey(createPrivateKey(key));
      } catch {
        // The key cannot be parsed. OpenSSL has many error codes for that.
        return false;
      }
    });
  }

  #readPem(name: string): string {
    return readUserText(this.file(name), LIMITS.keyFileBytes);
  }

  #require<T>(name: string, shape: Shape<T>): T {
    const value = readRecord(this.file(name), shape);
    if (value !== null) return value;
    throw new HyperSyncError(codes.noIssuer, `This host has no issuer: ${this.file(name)} does not exist.`);
  }
}
