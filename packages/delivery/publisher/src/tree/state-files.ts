/**
 * @file Stores the publisher's state as small, indented files, and reads the single file of earlier releases.
 *
 * The head has the channels, the recalls and the newest version of each package. Each earlier version has a file of its
 * own, which is read only when it is used, and a line in its package's index. Releases are in pages.
 */
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { codes, HyperSyncError, sha256Hex, toUtf8 } from '@hypersync/base';
import { anyText, count, isObject, list, record, type Shape } from '@hypersync/base/shape';
import { readBounded } from '../durable-files.ts';
import { deferredVersion, deferredSummary, lowestTier, type VersionSummary } from './deferred-version.ts';
import {
  isArtifact,
  isCatalogState,
  isRelease,
  isVersionSummary,
  valuesOf,
  type CatalogState,
  type PublishedArtifact,
} from './state-shape.ts';
import type { TreeFile } from './tree-transaction.ts';

/** The path of the head of the publisher's state, relative to the tree. */
export const STATE_PATH = '.publish/catalog.json';

/** The version of the head. Publishers that know only the single file refuse any version but 1. */
const LAYOUT = 2;
const RELEASES_PER_FILE = 50;
const INDEX_END = '\n}\n';
const MAX_LINE = 240;

const PATHS = {
  index: (name: string): string => `.publish/versions/${name}.json`,
  version: (name: string, version: string): string => `.publish/versions/${name}/${version}.json`,
  releases: (first: number): string => `.publish/releases/${String(first / RELEASES_PER_FILE).padStart(4, '0')}.json`,
  target: (name: string): string => `.publish/targets/${name}`,
};

/** What the head says about the other files, so that a copy without one of them is refused. */
interface Parts {
  /** The number of releases. */
  readonly releases: number;
  /** The number of earlier versions, by package. */
  readonly versions: Readonly<Record<string, number>>;
  readonly targets: readonly string[];
}

const isParts = record<Parts>({ releases: count, versions: valuesOf(count), targets: list(anyText) });

/** Files that stand in for those of the tree, by path. */
export type Overlay = ReadonlyMap<string, Uint8Array>;

/** Whether a path, relative to the tree, is a file of the publisher's state. */
export function isStatePath(path: string): boolean {
  return path === STATE_PATH || /^\.publish\/(versions|releases|targets)\//.test(path);
}

/**
 * Reads the publisher's state, which is empty before the first publication.
 * @throws HS-1710 if the state is damaged, or belongs to another vendor.
 */
export function readState(tree: string, vendor: string, overlay: Overlay = new Map()): CatalogState {
  const files = new StateReader(tree, overlay);
  const head = files.find(STATE_PATH) === null ? emptyState(vendor) : files.json(STATE_PATH, isObject);
  const path = join(tree, STATE_PATH);
  if (Number(head['schemaVersion']) > LAYOUT) {
    const hint = 'Upgrade hyper-publish.';
    throw new HyperSyncError(codes.treeInconsistent, `A newer hyper-publish has written ${path}.`, { hint });
  }
  const { parts, ...fields } = head;
  const isSplit = head['schemaVersion'] === LAYOUT;
  const state = isSplit ? { ...fields, schemaVersion: 1 } : head;
  if (!isCatalogState(state) || (isSplit && !isParts(parts))) throw damaged(path, 'a field is missing or malformed');
  if (state.vendor !== vendor) {
    throw new HyperSyncError(
      codes.treeInconsistent,
      `${path} belongs to ${JSON.stringify(state.vendor)}, not to ${JSON.stringify(vendor)}.`,
    );
  }
  return isSplit && isParts(parts) ? withParts(state, parts, files) : state;
}

function emptyState(vendor: string): Readonly<Record<string, unknown>> {
  const lists = { packages: {}, yanked: [], revokedSerials: [] };
  return { schemaVersion: 1, kind: 'publisher-state', vendor, release: 0, ...lists, keys: null };
}

/** Completes the head. A part may have more than the head counts, because a publication replaces the head last. */
function withParts(head: CatalogState, parts: Parts, files: StateReader): CatalogState {
  const releases = [];
  for (let first = 0; first < parts.releases; first += RELEASES_PER_FILE) {
    const path = PATHS.releases(first);
    const wanted = Math.min(RELEASES_PER_FILE, parts.releases - first);
    const page = files.reusing(path, () => files.json(path, list(isRelease))).slice(0, wanted);
    if (page.length < wanted) throw files.damaged(path, 'it lacks releases');
    releases.push(...page);
  }
  const packages = Object.entries(head.packages).map(([name, newest]) => {
    const earlier = earlierVersions(name, parts.versions[name] ?? 0, files);
    return [name, Object.fromEntries(earlier.concat(Object.entries(newest)))] as const;
  });
  const targets = parts.targets.map((name) => [name, files.text(PATHS.target(name))] as const);
  return {
    ...head,
    packages: Object.fromEntries(packages),
    ...(releases.length > 0 && { releases }),
    ...(targets.length > 0 && { targets: Object.fromEntries(targets) }),
  };
}

type Index = readonly (readonly [version: string, artifact: PublishedArtifact])[];

function earlierVersions(name: string, wanted: number, files: StateReader): Index {
  if (wanted === 0) return [];
  const versions = files.reusing<Index>(PATHS.index(name), (known) => readIndex(name, files, known));
  if (versions.length < wanted) throw files.damaged(PATHS.index(name), 'it lacks versions');
  return versions;
}

/** Reads a package's index. If lines were only added since it was last read, it parses only those. */
function readIndex(name: string, files: StateReader, known: Part<Index> | undefined): Index {
  const load = (version: string, summary: VersionSummary): PublishedArtifact => {
    const path = PATHS.version(name, version);
    const artifact = files.json(path, isArtifact);
    const isListed = artifact.entry.name === name && artifact.entry.version === version;
    if (isListed && isDeepStrictEqual(summarize(artifact, files.text(path)), summary)) return artifact;
    throw files.damaged(path, `it does not match ${PATHS.index(name)}`);
  };
  const text = files.text(PATHS.index(name));
  const start = `${known?.text.slice(0, -INDEX_END.length)},`;
  const isContinued = known !== undefined && text.startsWith(start);
  const lines = isContinued ? `{${text.slice(start.length)}` : text;
  const added = Object.entries(files.json(PATHS.index(name), valuesOf(isVersionSummary), lines)).map(
    ([version, summary]) => {
      // Only a version that the tree has can be left out when the state is written.
      const isInTree = files.overlay.size === 0 || !files.overlay.has(PATHS.version(name, version));
      return [version, isInTree ? deferredVersion(name, version, summary, load) : load(version, summary)] as const;
    },
  );
  return isContinued ? known.value.concat(added) : added;
}

/** The text of a file, and what it was read as. */
interface Part<T> {
  readonly text: string;
  readonly value: T;
}

/** What the parts of the last tree were read as. A command reads the state several times, and most parts stay. */
let recent = { tree: '', parts: new Map<string, Part<unknown>>() };

class StateReader {
  readonly #tree: string;
  readonly overlay: Overlay;
  #last: { readonly path: string; readonly text: string | null } | undefined;

  constructor(tree: string, overlay: Overlay) {
    this.#tree = tree;
    this.overlay = overlay;
  }

  /** Reads a file of any size, because a limit would lock the vendor out. Returns null if it does not exist. */
  find(path: string): string | null {
    if (this.#last?.path === path) return this.#last.text;
    if (path.split(/[/\\]/).includes('..')) throw this.damaged(STATE_PATH, 'it names a file outside the state');
    const bytes = this.overlay.get(path) ?? readBounded(join(this.#tree, path), Infinity);
    this.#last = { path, text: bytes && new TextDecoder().decode(bytes) };
    return this.#last.text;
  }

  text(path: string): string {
    const text = this.find(path);
    if (text !== null) return text;
    throw new HyperSyncError(codes.treeInconsistent, `${join(this.#tree, path)} is missing.`, { hint: RESTORE });
  }

  json<T>(path: string, shape: Shape<T>, text: string = this.text(path)): T {
    let value: unknown;
    try {
      value = JSON.parse(text);
    } catch (thrown) {
      throw thrown instanceof SyntaxError ? this.damaged(path, 'it is not JSON') : thrown;
    }
    if (shape(value)) return value;
    throw this.damaged(path, 'a field is missing or malformed');
  }

  /** Returns what `read` has returned for the same text before, or else calls it with the last result. */
  reusing<T>(path: string, read: (known?: Part<T>) => T): T {
    if (this.overlay.size > 0) return read();
    if (recent.tree !== this.#tree) recent = { tree: this.#tree, parts: new Map() };
    const [text, known] = [this.text(path), recent.parts.get(path) as Part<T> | undefined];
    if (known?.text === text) return known.value;
    const value = read(known);
    recent.parts.set(path, { text, value });
    return value;
  }

  damaged(path: string, reason: string): HyperSyncError {
    return damaged(join(this.#tree, path), reason);
  }
}

const RESTORE = 'Restore all of tree/.publish/ from Git, from the bucket or from a backup.';

function damaged(path: string, reason: string): HyperSyncError {
  return new HyperSyncError(codes.treeInconsistent, `${path} is damaged: ${reason}.`, { hint: RESTORE });
}

/** Serializes a state, with the head last. It leaves out the files of the versions that were read from the tree. */
export function stateFiles(state: CatalogState): readonly TreeFile[] {
  const { versions, others } = serialize(state);
  return [...versions, ...others];
}

/** Returns a digest of everything in a state, whichever layout it was read from. */
export function stateDigest(state: CatalogState): string {
  const digests = serialize(state).others.map(({ bytes }) => sha256Hex(bytes));
  return sha256Hex(toUtf8(digests.join()));
}

function serialize(state: CatalogState): Record<'versions' | 'others', readonly TreeFile[]> {
  const { packages, releases = [], targets = {}, ...fields } = state;
  const [versions, others]: [TreeFile[], TreeFile[]] = [[], []];
  const file = (path: string, text: string): TreeFile => ({ path, bytes: toUtf8(text) });
  const newest: Record<string, Record<string, PublishedArtifact>> = {};
  const counts: Record<string, number> = {};
  for (const name of Object.keys(packages).sort()) {
    const all = inOrderOfPublication(packages[name]);
    const [earlier, last] = [all.slice(0, -1), all.at(-1)];
    newest[name] = last === undefined ? {} : { [last.entry.version]: last };
    if (earlier.length === 0) continue;
    counts[name] = earlier.length;
    const lines = earlier.map((artifact) => {
      const { version } = artifact.entry;
      let summary = deferredSummary(artifact);
      if (summary === undefined) {
        const text = document(artifact);
        versions.push(file(PATHS.version(name, version), text));
        summary = summarize(artifact, text);
      }
      return `  ${JSON.stringify(version)}: ${JSON.stringify(summary)}`;
    });
    others.push(file(PATHS.index(name), `{\n${lines.join(',\n')}${INDEX_END}`));
  }
  for (let first = 0; first < releases.length; first += RELEASES_PER_FILE) {
    const [path, page] = [PATHS.releases(first), releases.slice(first, first + RELEASES_PER_FILE)];
    const known = recent.parts.get(path);
    const isKnown = known !== undefined && isDeepStrictEqual(known.value, page);
    others.push(file(path, isKnown ? known.text : document(page)));
  }
  const names = Object.keys(targets).sort();
  // A target has the bytes of its published file, so Git stores the two as one.
  for (const name of names) others.push(file(PATHS.target(name), targets[name] ?? ''));
  const parts: Parts = { releases: releases.length, versions: counts, targets: names };
  others.push(file(STATE_PATH, document({ ...fields, schemaVersion: LAYOUT, packages: newest, parts })));
  return { versions, others };
}

const ORDERS = new WeakMap<object, readonly PublishedArtifact[]>();

/** Lists a package's versions so that a publication adds to the end. */
export function inOrderOfPublication(versions: CatalogState['packages'][string] = {}): readonly PublishedArtifact[] {
  const compare = (a: string, b: string): number => Number(a > b) - Number(a < b);
  return ORDERS.getOrInsertComputed(versions, () =>
    Object.keys(versions)
      .map((version) => ({ version, published: versions[version]!.published }))
      .sort(
        (a, b) =>
          compare(a.published, b.published) || a.version.length - b.version.length || compare(a.version, b.version),
      )
      .map(({ version }) => versions[version]!),
  );
}

/** Returns a digest of everything that the state records about a version, without reading the version's file. */
export function versionDigest(artifact: PublishedArtifact): string {
  return deferredSummary(artifact)?.sha256 ?? sha256Hex(toUtf8(document(artifact)));
}

function summarize(artifact: PublishedArtifact, text: string): VersionSummary {
  const { published, stage, channels, stableOnly } = artifact;
  const marks = { ...(channels && { channels }), ...(stableOnly && { stableOnly }) };
  return { published, stage, ...marks, tier: lowestTier(artifact), sha256: sha256Hex(toUtf8(text)) };
}

function document(value: unknown): string {
  return `${format(value)}\n`;
}

/** Formats JSON for a diff: with sorted keys and one member on a line, except that a short, flat value takes one. */
function format(value: unknown, indent = ''): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  const inner = `${indent}  `;
  const isList = Array.isArray(value);
  let isFlat = indent !== '';
  const members: string[] = [];
  for (const key of isList ? value.keys() : Object.keys(value).sort()) {
    const member: unknown = Reflect.get(value, key);
    if (member === undefined) continue;
    if (typeof member === 'object' && member !== null) isFlat = false;
    members.push(isList ? format(member, inner) : `${JSON.stringify(key)}: ${format(member, inner)}`);
  }
  const [open, close] = isList ? '[]' : '{}';
  const line = isFlat || members.length === 0 ? members.join(', ') : null;
  if (line !== null && line.length <= MAX_LINE) return `${open}${line}${close}`;
  return `${open}\n${inner}${members.join(`,\n${inner}`)}\n${indent}${close}`;
}
