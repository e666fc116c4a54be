/** @file Carries over the updater's limits, and which services the operator has turned off. */
import { existsSync, lstatSync } from 'node:fs';
import { dirname } from 'node:path';
import { anyText, list, oneOf, record } from '@hypersync/base/shape';
import { writeOwned } from '@hypersync/enrollment';
import type { Context } from '../../../context.ts';
import type { HostNode } from '../host-node.ts';
import { systemctl } from '../machine.ts';
import { readOwnFile } from './read-file.ts';

const UNITS = '/etc/systemd/system';
/** The units that an operator may turn off, and the targets that want them. */
const OPTIONAL = { 'backup@.timer': 'timers', 'updater@.service': 'multi-user' } as const;
type Optional = keyof typeof OPTIONAL;
const OPTIONAL_UNITS = Object.keys(OPTIONAL) as Optional[];

/** The registry and the proxy are not among these. The new host keeps those from which it was installed. */
const LIMIT =
  /^HYPERSYNC_(RECALL_INTERVAL|SELF_TEST_TIMEOUT|CONNECT_TIMEOUT|TIMEOUT|RETRIES|WAIT)=(["']?)\d[\d.mshd]{0,15}\2$/;

export interface SavedServices {
  /** Lines for `updater.env`. */
  readonly limits: readonly string[];
  readonly off: readonly Optional[];
  /** What is only named to the operator, because it could make root run a command. */
  readonly others: readonly string[];
}

/** The check of a host's saved service settings. */
export const SAVED_SERVICES = record<SavedServices>({
  limits: list(anyText),
  off: list(oneOf(...OPTIONAL_UNITS)),
  others: list(anyText),
});

const unitOf = (template: string, name: string): string => `hypersync-${template.replace('@', `@${name}`)}`;
const withoutExport = (line: string): string => line.trim().replace(/^export +/, '');
const variableOf = (line: string): string => withoutExport(line).split('=')[0]!;
const linesOf = (path: string): readonly string[] => (existsSync(path) ? readOwnFile(path).trimEnd().split('\n') : []);
const isLink = (path: string): boolean => lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true;

/** Collects the settings of the node's systemd services for a host that replaces it. */
export function captureServices(node: HostNode): SavedServices {
  const folder = dirname(node.folder);
  const variables = linesOf(`${folder}/updater.env`)
    .map(withoutExport)
    .filter((line) => /^\w+=/.test(line));
  const fromFile = linesOf(`${folder}/install.yaml`).map((line) =>
    line.replace(/^(\w+): *(\S+).*/, (_, key: string, value: string) => `HYPERSYNC_${key.toUpperCase()}=${value}`),
  );
  const isOff = (template: Optional): boolean => {
    const unit = unitOf(template, node.name);
    return isLink(`${UNITS}/${unit}`) || !isLink(`${UNITS}/${OPTIONAL[template]}.target.wants/${unit}`);
  };
  const dropIns = ['', node.name]
    .flatMap((name) => [
      `hypersync@${name}.service`,
      ...[...OPTIONAL_UNITS, 'backup@.service'].map((one) => unitOf(one, name)),
    ])
    .map((unit) => `${UNITS}/${unit}.d`);
  // On a host that is being set up or shut down, all units are off, which says nothing about these two.
  const isInService = isLink(`${UNITS}/multi-user.target.wants/hypersync@${node.name}.service`);
  return {
    limits: [...fromFile, ...variables].filter((line) => LIMIT.test(line)),
    off: isInService ? OPTIONAL_UNITS.filter(isOff) : [],
    others: [
      ...[...dropIns, `${folder}/backup.env`].filter((path) => existsSync(path)),
      ...variables.filter((line) => !LIMIT.test(line)).map((line) => `${variableOf(line)} in updater.env`),
    ],
  };
}

/** Returns notes. A variable that this host already sets stays. */
export async function applyServices(
  context: Context,
  node: HostNode,
  saved: SavedServices,
): Promise<readonly string[]> {
  const file = `${dirname(node.folder)}/updater.env`;
  const present = linesOf(file);
  const known = new Set(present.map(variableOf));
  const added = saved.limits.filter((line) => LIMIT.test(line) && !known.has(variableOf(line)));
  if (added.length > 0) writeOwned(file, [...present, ...added, ''].join('\n'), 0o600);

  const notes: string[] = [];
  for (const unit of saved.off.map((template) => unitOf(template, node.name))) {
    // The join enables every unit that is not masked.
    await systemctl(context, 'mask', '--quiet', unit);
    notes.push(
      `${unit} is off, as on the old host. To turn it on, run: sudo systemctl unmask ${unit} && sudo systemctl enable --now ${unit}`,
    );
  }
  if (saved.others.length > 0)
    notes.push(
      `These settings of the old host are never copied, so check whether this host needs them: ${saved.others.join(', ')}.`,
    );
  return notes;
}
