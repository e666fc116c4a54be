import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { normalize } from 'node:path';
import type { JsonValue } from '@hypersync/base';
import { parseYaml } from '@hypersync/manifest';
import { parseRun } from './overrides.ts';
import { mechanismPath } from '../sim/simulations.ts';
import type { PlantedBug } from './plant.ts';

/** The files in which a bug may be planted: the sources of mechanisms and of the libraries that they are built from. */
const PLANTABLE = /^packages\/(mechanisms\/[a-z-]+|sdk\/consensus-kit|sdk\/governance)\/src\/[\w./-]+\.ts$/;

/** Returns the ids of the mechanisms that have planted bugs, sorted. */
export function mechanismsWithBugs(): string[] {
  return readdirSync(mechanismPath())
    .filter((id) => existsSync(cataloguePath(id)))
    .sort();
}

function cataloguePath(mechanism: string): string {
  return mechanismPath(mechanism, 'test', 'planted-bugs.yaml');
}

/**
 * Reads and validates a mechanism's planted bugs.
 * @throws An error with one line per problem, each naming the bug and the key.
 */
export function plantedBugs(mechanism: string): readonly PlantedBug[] {
  const path = cataloguePath(mechanism);
  if (!existsSync(path)) {
    const known = mechanismsWithBugs().join(', ') || 'none';
    throw new Error(`Mechanism "${mechanism}" has no test/planted-bugs.yaml. These mechanisms have one: ${known}.`);
  }
  const { bugs, problems } = parseCatalogue(readFileSync(path), mechanism);
  if (problems.length > 0) throw new Error(`${path}:\n  ${problems.join('\n  ')}`);
  return bugs;
}

const KEYS = ['id', 'file', 'anchor', 'replacement', 'story', 'run'];

/** Parses the contents of a planted-bugs.yaml. Returns the valid bugs and the problems found. */
export function parseCatalogue(
  bytes: Uint8Array,
  mechanism: string,
): { readonly bugs: readonly PlantedBug[]; readonly problems: readonly string[] } {
  const list = parseYaml(bytes, { maxBytes: 1 << 20, maxDepth: 12, source: `planted-bugs.yaml of ${mechanism}` });
  if (!Array.isArray(list)) return { bugs: [], problems: ['The file must be a list of bugs.'] };
  const problems: string[] = [];
  const bugs: PlantedBug[] = [];
  const ids = new Set<string>();
  for (const [i, entry] of list.entries()) {
    const bug = parseBug(entry, mechanism, i, problems);
    if (bug === null) continue;
    if (ids.has(bug.id)) problems.push(`${bug.id}: The id is used twice.`);
    ids.add(bug.id);
    bugs.push(bug);
  }
  return { bugs, problems };
}

function parseBug(entry: JsonValue, mechanism: string, index: number, problems: string[]): PlantedBug | null {
  if (typeof entry !== 'object' || entry === null || Array.isArray(entry)) {
    problems.push(`Entry ${index + 1} must be a mapping with the keys ${KEYS.join(', ')}.`);
    return null;
  }
  const fields = entry as Readonly<Record<string, JsonValue>>;
  const id = typeof fields['id'] === 'string' ? fields['id'] : `entry ${index + 1}`;
  const complain = (text: string): void => void problems.push(`${id}: ${text}`);
  const before = problems.length;
  for (const key of Object.keys(fields))
    if (!KEYS.includes(key)) complain(`The entry has an unknown key "${key}". Valid keys are ${KEYS.join(', ')}.`);
  const text = (key: string): string => {
    const value = fields[key];
    if (typeof value === 'string' && (value !== '' || key === 'replacement')) return value;
    complain(`"${key}" must be a ${key === 'replacement' ? '' : 'non-empty '}string.`);
    return '';
  };
  const [name, file, anchor, replacement, story] = ['id', 'file', 'anchor', 'replacement', 'story'].map(text) as [
    string,
    string,
    string,
    string,
    string,
  ];
  if (!/^[a-z][a-z0-9]*(-[a-z0-9]+)*$/.test(name)) complain('"id" must be lower-case words joined by dashes.');
  const path = normalize(`packages/mechanisms/${mechanism}/${file}`).replaceAll('\\', '/');
  if (!PLANTABLE.test(path))
    complain(
      `"file" is ${file}, but bugs go into src/ of the mechanism, ../../sdk/consensus-kit/src or ../../sdk/governance/src.`,
    );
  if (anchor === replacement) complain('"replacement" must not be the anchor itself.');
  const run = parseRun(fields['run'] ?? {}, complain);
  return problems.length > before ? null : { id: name, file: path, anchor, replacement, story, run };
}
