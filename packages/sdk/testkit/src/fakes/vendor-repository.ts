import { canonicalJsonBytes, sha512Hex, toUtf8 } from '@hypersync/base';
import { MetaFile, Root, Snapshot, TargetFile, Targets, Timestamp } from '@tufjs/models';
import { Delegations } from '@tufjs/models/dist/delegations.js';
import { DelegatedRole, Role } from '@tufjs/models/dist/role.js';
import { fakeTufKey, type FakeTufKey } from './vendor-keys.ts';

/** A TUF role's document. It is untyped so that tests can make it invalid. */
// oxlint-disable-next-line typescript/no-explicit-any
export type SignedJson = Record<string, any>;

/** Edits to one publication, each keyed by role: `root`, `timestamp`, `snapshot`, `targets` or `tier-<slug>`. */
export interface RepositoryEdit {
  /** Edits a role's `signed` part before signing, so the signatures are valid. */
  readonly signed?: Readonly<Record<string, (signed: SignedJson) => void>>;
  /** Edits the whole document after signing and before its hash is listed, so the signatures may be invalid. */
  readonly document?: Readonly<Record<string, (document: SignedJson) => void>>;
  /** Keys that sign instead of the role's own keys. */
  readonly signers?: Readonly<Record<string, readonly FakeTufKey[]>>;
  /** Replaces the bytes that are served, so that they no longer match the listed hash. Null removes the file. */
  readonly served?: Readonly<Record<string, (bytes: Uint8Array) => Uint8Array | null>>;
}

/** The target files of one publication. */
export interface RepositoryContent {
  /** The targets of the top-level `targets` role, by path. */
  readonly top: ReadonlyMap<string, Uint8Array>;
  /** The targets of each tier's role, by tier slug and then by path. */
  readonly tiers: ReadonlyMap<string, ReadonlyMap<string, Uint8Array>>;
  /** The index of the successors of licenses, which the snapshot lists. */
  readonly successors?: { readonly size: number; readonly sha512: string };
}

const SPEC = '1.0.31';
const DAY = 86_400_000;

/** An in-memory TUF repository with one delegated role per tier. `lifetimes` are in days. */
export class FakeRepository {
  /** The files that a registry would serve, by repository path. Tests may modify them. */
  readonly files = new Map<string, Uint8Array>();
  /** The current keys of each role. Call `rotateRoot` after changing them. */
  readonly keys: Record<string, FakeTufKey[]> = {
    root: [fakeTufKey(), fakeTufKey(), fakeTufKey()],
    targets: [fakeTufKey(), fakeTufKey()],
    snapshot: [fakeTufKey()],
    timestamp: [fakeTufKey()],
  };
  readonly thresholds: Record<string, number> = { root: 2, targets: 2, snapshot: 1, timestamp: 1 };
  readonly versions: Record<string, number> = {};
  readonly lifetimes: Record<string, number> = { root: 365, targets: 90, snapshot: 30, timestamp: 1 };
  /** The time of the next publication, in ms since the Unix epoch. */
  now: number;
  #root: readonly FakeTufKey[] = [];

  constructor(now: number) {
    this.now = now;
    this.rotateRoot();
  }

  /** Publishes the next root, signed by the previous and the current root keys. Returns its version. */
  rotateRoot(edit: RepositoryEdit = {}): number {
    const root = new Root({
      specVersion: SPEC,
      version: this.#raiseVersion('root'),
      expires: this.#expires('root'),
      consistentSnapshot: true,
    });
    for (const name of ['root', 'targets', 'snapshot', 'timestamp']) {
      const keys = this.keys[name] ?? [];
      root.roles[name] = new Role({ keyIDs: keys.map(({ key }) => key.keyID), threshold: this.thresholds[name] ?? 1 });
      for (const { key } of keys) root.keys[key.keyID] = key;
    }
    const signers = [...new Set([...this.#root, ...(this.keys['root'] ?? [])])];
    const bytes = this.#sign('root', root.toJSON(), signers, edit);
    this.#root = [...(this.keys['root'] ?? [])];
    const version = this.versions['root'] ?? 1;
    this.#serve('root', `metadata/${version}.root.json`, bytes, edit);
    return version;
  }

  /** Publishes new versions of all roles except root. */
  publish(content: RepositoryContent, edit: RepositoryEdit = {}): void {
    const meta: Record<string, MetaFile> = {};
    for (const [slug, targets] of content.tiers) {
      const role = `tier-${slug}`;
      this.keys[role] ??= [fakeTufKey()];
      meta[`${role}.json`] = this.#writeTargets(role, targets, undefined, edit);
    }
    meta['targets.json'] = this.#writeTargets(
      'targets',
      content.top,
      this.#delegations([...content.tiers.keys()]),
      edit,
    );
    const snapshot = new Snapshot({
      specVersion: SPEC,
      version: this.#raiseVersion('snapshot'),
      expires: this.#expires('snapshot'),
      meta,
      unrecognizedFields: content.successors === undefined ? {} : { successors: { ...content.successors } },
    });
    const snapshotMeta = this.#write('snapshot', snapshot.toJSON(), edit);
    this.publishTimestamp(snapshotMeta, edit);
  }

  publishTimestamp(snapshotMeta: MetaFile, edit: RepositoryEdit = {}): void {
    const timestamp = new Timestamp({
      specVersion: SPEC,
      version: this.#raiseVersion('timestamp'),
      expires: this.#expires('timestamp'),
      snapshotMeta,
      unrecognizedFields: { issued: isoSeconds(this.now) },
    });
    const bytes = this.#sign('timestamp', timestamp.toJSON(), this.keys['timestamp'] ?? [], edit);
    this.#serve('timestamp', 'metadata/timestamp.json', bytes, edit);
  }

  #writeTargets(
    role: string,
    files: ReadonlyMap<string, Uint8Array>,
    delegations: Delegations | undefined,
    edit: RepositoryEdit,
  ): MetaFile {
    const listed: Record<string, TargetFile> = {};
    for (const [path, bytes] of files) {
      const sha512 = sha512Hex(bytes);
      listed[path] = new TargetFile({ path, length: bytes.length, hashes: { sha512 } });
      const cut = path.lastIndexOf('/') + 1;
      this.files.set(`targets/${path.slice(0, cut)}${sha512}.${path.slice(cut)}`, bytes);
    }
    const common = {
      specVersion: SPEC,
      version: this.#raiseVersion(role),
      expires: this.#expires('targets'),
      targets: listed,
    };
    const targets = new Targets(delegations === undefined ? common : { ...common, delegations });
    return this.#write(role, targets.toJSON(), edit);
  }

  #delegations(slugs: readonly string[]): Delegations {
    const roles: Record<string, DelegatedRole> = {};
    const keys: Record<string, FakeTufKey['key']> = {};
    for (const slug of slugs) {
      const name = `tier-${slug}`;
      const own = this.keys[name] ?? [];
      for (const { key } of own) keys[key.keyID] = key;
      const keyIDs = own.map(({ key }) => key.keyID);
      roles[name] = new DelegatedRole({ name, keyIDs, threshold: 1, terminating: true, paths: [`${slug}/*`] });
    }
    return new Delegations({ keys, roles });
  }

  #write(role: string, signed: unknown, edit: RepositoryEdit): MetaFile {
    const bytes = this.#sign(role, signed, this.keys[role] ?? [], edit);
    const version = this.versions[role] ?? 1;
    this.#serve(role, `metadata/${version}.${role}.json`, bytes, edit);
    return new MetaFile({ version, length: bytes.length, hashes: { sha512: sha512Hex(bytes) } });
  }

  #sign(role: string, signedPart: unknown, own: readonly FakeTufKey[], edit: RepositoryEdit): Uint8Array {
    const signed = structuredClone(signedPart) as SignedJson;
    edit.signed?.[role]?.(signed);
    const bytes = canonicalJsonBytes(signed);
    const signatures = (edit.signers?.[role] ?? own).map((own) => ({ keyid: own.key.keyID, sig: own.sign(bytes) }));
    const document: SignedJson = { signatures, signed };
    edit.document?.[role]?.(document);
    return toUtf8(JSON.stringify(document));
  }

  #serve(role: string, path: string, bytes: Uint8Array, edit: RepositoryEdit): void {
    const served = edit.served?.[role] === undefined ? bytes : edit.served[role](bytes);
    if (served === null) this.files.delete(path);
    else this.files.set(path, served);
  }

  #raiseVersion(role: string): number {
    return (this.versions[role] = (this.versions[role] ?? 0) + 1);
  }

  #expires(role: string): string {
    return isoSeconds(this.now + (this.lifetimes[role] ?? 1) * DAY);
  }
}

/** Formats a time in ms since the Unix epoch as ISO 8601 without fractions of a second, as TUF requires. */
export function isoSeconds(time: number): string {
  return new Date(time).toISOString().replace(/\.\d+Z$/, 'Z');
}
