/** @file Works out what an operator has changed in a copy of a unit, and whether a drop-in can say the same. */

/** How a copy differs from the shipped unit: not at all, by settings that a drop-in can hold, or otherwise. */
export type Edits =
  | { readonly kind: 'none' }
  | { readonly kind: 'drop-in'; readonly text: string }
  /** The copy removes or rewrites a setting in a way that cannot be carried over to another version of the unit. */
  | { readonly kind: 'other' };

/** The values of each setting in their order, by `[Section]Key`. */
type Settings = ReadonlyMap<string, readonly string[]>;

/** The settings in the shipped units whose last assignment wins. A drop-in overrides them by repeating them. */
const SINGLE_VALUED =
  /^(Description|User|Group|UMask|Restart|RestartSec|KillMode|StateDirectoryMode|(Limit|Timeout|StartLimit|Protect|Private)\w+)$/;

/** Compares a copy with each version that it may have been made from, and returns the smallest explanation. */
export function findEdits(copy: string, versions: readonly string[]): Edits {
  const settings = parseUnit(copy);
  const [smallest] = versions
    .map((version) => addedLines(parseUnit(version), settings))
    .filter((lines) => lines !== null)
    .toSorted((a, b) => a.length - b.length);
  if (smallest === undefined) return { kind: 'other' };
  return smallest.length === 0 ? { kind: 'none' } : { kind: 'drop-in', text: `${smallest.join('\n')}\n` };
}

/** Returns the lines of a drop-in that turns `base` into `copy`, or null if there is no safe one. */
function addedLines(base: Settings, copy: Settings): readonly string[] | null {
  if ([...base.keys()].some((name) => !copy.has(name))) return null;
  const lines: string[] = [];
  let lastSection = '';
  for (const [name, values] of copy) {
    const section = name.slice(0, name.indexOf(']') + 1);
    const key = name.slice(section.length);
    const before = base.get(name) ?? [];
    const isExtended = before.every((value, index) => values[index] === value);
    const variables = key === 'Environment' ? addedVariables(before, values) : null;
    const added = isExtended ? values.slice(before.length) : (variables ?? values);
    if (added.length === 0) continue;
    if (!isExtended && variables === null && !SINGLE_VALUED.test(key)) return null;
    // Older versions of systemd ignore [Install] in a drop-in, and a file without sections is not a unit.
    if (section === '[Install]' || section === '') return null;
    if (section !== lastSection) lines.push(section);
    lastSection = section;
    lines.push(...added.map((value) => `${key}=${value}`));
  }
  return lines;
}

/** Returns the added assignments. Returns null if a shipped one was removed, or an added one resets or overrides it. */
function addedVariables(before: readonly string[], values: readonly string[]): readonly string[] | null {
  const added = values.filter((value) => !before.includes(value));
  const shipped = before.flatMap((value) => value.match(/\w+=/g) ?? []);
  const isIndependent = (value: string): boolean => value !== '' && !shipped.some((name) => value.includes(name));
  return before.every((value) => values.includes(value)) && added.every(isIndependent) ? added : null;
}

function parseUnit(text: string): Settings {
  const statements = text
    .split(/\r?\n/)
    .map((line) => line.trim())
    .filter((line) => !/^[#;]/.test(line))
    .join('\n')
    .replaceAll('\\\n', ' ')
    .split('\n');
  const settings = new Map<string, readonly string[]>();
  let section = '';
  for (const statement of statements.filter((line) => line !== '')) {
    if (/^\[.*\]$/.test(statement)) {
      section = statement;
      continue;
    }
    const [key = '', ...value] = statement.split('=');
    const name = `${section}${key.trim()}`;
    settings.set(name, [...(settings.get(name) ?? []), value.join('=').trim()]);
  }
  return settings;
}
