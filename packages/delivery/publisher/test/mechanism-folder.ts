import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ownCheckout } from '../src/own-checkout.ts';

/** Writes the folder that the manual describes: a copy of Raft named `sequencer`, with the manual's own files. */
export function writeSequencer(folder: string): string {
  const page = readFileSync(join(ownCheckout(), 'packages/docs/mechanisms/writing-your-own.md'), 'utf8');
  const block = (language: string): string => new RegExp(`\`\`\`${language}\n(.*?)\`\`\``, 's').exec(page)?.[1] ?? '';
  cpSync(join(ownCheckout(), 'packages/mechanisms/raft/src'), join(folder, 'src'), { recursive: true });
  replaceIn(join(folder, 'src/descriptor.ts'), "id: 'raft'", "id: 'sequencer'");
  writeFileSync(join(folder, 'package.json'), block('json'));
  writeFileSync(join(folder, 'mechanism.yaml'), block('yaml'));
  return folder;
}

export function replaceIn(path: string, old: string, text: string): void {
  const before = readFileSync(path, 'utf8');
  if (!before.includes(old)) throw new Error(`${path} does not contain ${old}.`);
  writeFileSync(path, before.replace(old, text));
}
