/** @file Reads and edits the `consensus` section of a host's node.yaml. */
import { existsSync } from 'node:fs';
import { LIMITS, toUtf8 } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import { parseYaml } from '@hypersync/manifest';
import type { HostNode } from '../host-node.ts';
import { readNodeFile } from './read-file.ts';

export type Section = Readonly<Record<string, unknown>>;

/** Returns an empty section in place of a missing one. */
export function sectionOf(parent: unknown, key: string): Section {
  const value = isObject(parent) ? parent[key] : undefined;
  return isObject(value) ? value : {};
}

const consensusIn = (text: string): Section =>
  sectionOf(parseYaml(toUtf8(text), { maxBytes: LIMITS.configBytes, maxDepth: 7, source: 'node.yaml' }), 'consensus');

/** Returns the `consensus` section of the node's configuration file, or an empty one without that file. */
export const readConsensus = (node: HostNode): Section =>
  existsSync(node.configuration) ? consensusIn(readNodeFile(node, 'node.yaml')) : {};

/** Sets a value in a file that `HostNode.configure` has written, or merges a section. Other lines stay as they are. */
export function withSetting(text: string, key: string, value: unknown): string {
  const merged = isObject(value) ? { ...sectionOf(consensusIn(text), key), ...value } : value;
  const blocks = text.split(/^(?= {2}\w)/m);
  const index = blocks.findIndex((block) => block.startsWith(`  ${key}:`));
  return blocks.toSpliced(index < 0 ? blocks.length : index, 1, blockOf(key, merged, '  ')).join('');
}

function blockOf(key: string, value: unknown, indent: string): string {
  const entries = isObject(value) ? Object.entries(value) : [];
  if (entries.length === 0) return `${indent}${scalarOf(key)}: ${scalarOf(value)}\n`;
  return `${indent}${scalarOf(key)}:\n${entries.map(([name, inner]) => blockOf(name, inner, `${indent}  `)).join('')}`;
}

const PLAIN = /^(?!(true|false|null)$)([a-z/][\w./-]*|\d+(ms|[smhd]))$/;
const scalarOf = (value: unknown): string =>
  typeof value === 'string' && PLAIN.test(value) ? value : JSON.stringify(value);
