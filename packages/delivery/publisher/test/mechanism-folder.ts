import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ownCheckout } from '../src/own-checkout.ts';

const MANIFEST =
  '{ "name": "@hypersync/mechanism-sequencer", "version": "1.0.0", "license": "UNLICENSED", "type": "module" }\n';
const ENTRY = `schemaVersion: 1
kind: catalog-entry
id: sequencer
title: Sequencer
guarantee: total-order
weight: moderate
firstTier: core
capabilities:
  faults: crash
  tolerates: under-half
  timing: partially-synchronous
  finality: immediate
  leader: true
  linearizable: true
  weights: false
profile:
  cpuCores: 1
  memoryBytes: 536870912
  diskBytes: 2147483648
  networkMbps: 10
  latencyMs: 100
  minNodes: 3
  maxNodes: 25
defaults: {}
`;

/** Writes the folder of a vendor's own mechanism: a copy of Raft named `sequencer`. */
export function writeSequencer(folder: string): string {
  cpSync(join(ownCheckout(), 'packages/mechanisms/raft/src'), join(folder, 'src'), { recursive: true });
  replaceIn(join(folder, 'src/descriptor.ts'), "id: 'raft'", "id: 'sequencer'");
  writeFileSync(join(folder, 'package.json'), MANIFEST);
  writeFileSync(join(folder, 'mechanism.yaml'), ENTRY);
  return folder;
}

export function replaceIn(path: string, old: string, text: string): void {
  const before = readFileSync(path, 'utf8');
  if (!before.includes(old)) throw new Error(`${path} does not contain ${old}.`);
  writeFileSync(path, before.replace(old, text));
}
