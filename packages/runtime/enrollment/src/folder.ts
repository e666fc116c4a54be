/** @file The directory of an issuer. It is flat, so that root never follows a link that the service could plant. */
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { codes, HyperSyncError, LIMITS, readUserText, type Clock, type Random } from '@hypersync/base';
import { count, flag, list, nullable, record, text, type Shape } from '@hypersync/base/shape';
import type { KeyPair } from '@hypersync/network';
import { createAuthority } from '@hypersync/network/issuing';
import { readRecord, writeOwned, writeRecord } from './files.ts';
import { AUTHORITY_NAME } from './lifetime.ts';
import { MEMBER, type Member } from './protocol.ts';

export interface IssuerSettings {
  /** The `host:port` at which other hosts reach the issuer. */
  readonly address: string;
  readonly certificateLifetimeMs: number;
}

/** One use of an invitation. */
export interface Use {
  readonly invitation: string;
  readonly member: Member;
  /** Whether the host has yet to become a member. Only then does the use entitle it to anything. */
  readonly isPending: boolean;
}

/** What the issuer remembers. Only the service changes it. */
export interface IssuerState {
  readonly mechanism: string;
  /** The number of founders. It is 0 for an issuer that took over a running cluster. */
  readonly expect: number;
  readonly founders: readonly Member[];
  /** The members at the last contact. They can renew while the cluster is down for lack of certificates. */
  readonly members: readonly Member[];
  /** The member on the issuer's host, which a NAT may keep it from reaching at its public address. */
  readonly localMember: string | null;
  readonly uses: readonly Use[];
  /** The members that trust this CA, and those that also have a certificate from it. */
  readonly trusting: readonly string[];
  readonly renewed: readonly string[];
}

const SETTINGS = record<IssuerSettings>({ address: text, certificateLifetimeMs: count });
const STATE = record<IssuerState>({
  mechanism: text,
  expect: count,
  founders: list(MEMBER),
  members: list(MEMBER),
  localMember: nullable(text),
  uses: list(record<Use>({ invitation: text, member: MEMBER, isPending: flag })),
  trusting: list(text),
  renewed: list(text),
});

interface NewIssuer extends Pick<IssuerState, 'mechanism' | 'expect' | 'members' | 'localMember'> {
  readonly settings: IssuerSettings;
  /** The CAs that the members trust so far, as PEM. */
  readonly previousAuthorities?: string;
}

export class IssuerFolder {
  readonly path: string;

  constructor(path: string) {
    this.path = path;
  }

  /** The settings are written last, so an interrupted `create` leaves no issuer. */
  get exists(): boolean {
    return existsSync(this.file('issuer.json'));
  }

  file(name: string): string {
    return join(this.path, name);
  }

  /** Creates a CA in the directory, which must exist, and replaces whatever it holds. */
  create({ settings, previousAuthorities, ...state }: NewIssuer, clock: Clock, random: Random): void {
    rmSync(this.file('issuer.json'), { force: true });
    // The certificates of a CA that is being replaced can still be revoked by name.
    const isKept = (name: string): boolean => previousAuthorities !== undefined && name.startsWith('issued-');
    for (const name of readdirSync(this.path)) if (!isKept(name)) rmSync(this.file(name), { recursive: true });
    const name = `${AUTHORITY_NAME} ${Buffer.from(random.bytes(4)).toString('hex')}`;
    const { certificate, key } = createAuthority(name, clock.now(), random);
    writeOwned(this.file('ca.key'), key, 0o600);
    writeOwned(this.file('ca.crt'), certificate, 0o600);
    if (previousAuthorities !== undefined) writeOwned(this.file('previous-ca.crt'), previousAuthorities, 0o600);
    this.writeState({ ...state, founders: [], uses: [], trusting: [], renewed: [] });
    this.writeSettings(settings);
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

  /** Whether the members still trust the CA that this one replaces. */
  get isReplacing(): boolean {
    return existsSync(this.file('previous-ca.crt'));
  }

  /** Returns the content of every member's CA file. */
  readTrusted(): string {
    return this.#readPem('ca.crt') + (this.isReplacing ? this.#readPem('previous-ca.crt') : '');
  }

  retirePrevious(): void {
    rmSync(this.file('previous-ca.crt'), { force: true });
  }

  /** Reads the files `<kind>-<id>.json`. */
  readAll<T>(kind: string, shape: Shape<T>): readonly T[] {
    const names = readdirSync(this.path).filter((name) => name.startsWith(`${kind}-`) && name.endsWith('.json'));
    return names.flatMap((name) => readRecord(this.file(name), shape) ?? []);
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
