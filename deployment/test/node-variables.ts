/** @file Compares the variables in deployment files with the settings of a node. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { NODE_SETTINGS } from '../../packages/runtime/settings/src/node-setting-names.ts';
import { PACKAGE_DIR } from './programs.ts';

export const read = (path: string): string => readFileSync(join(PACKAGE_DIR, path), 'utf8');
const variables = new Set([
  'CONSENSUS_CONFIG',
  ...NODE_SETTINGS.map(({ name }) => `CONSENSUS_${name.toUpperCase().replaceAll('-', '_')}`),
]);
export const unknownVariables = (text: string): readonly string[] =>
  [...new Set(text.match(/CONSENSUS_\w+/g))].filter((name) => !variables.has(name));
