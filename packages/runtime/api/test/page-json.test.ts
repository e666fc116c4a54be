import type { KeyEntry } from '@hypersync/kv-model';
import { expect, it } from 'vitest';
import { pageAsJson } from '../src/store/page-json.ts';
import { entryAsJson } from '../src/store/responses.ts';

const NUMBERS = { createRevision: 0, modRevision: 10, version: 999, lease: Number.MAX_SAFE_INTEGER };
const entryWith = (value: Uint8Array): KeyEntry => ({ key: value.subarray(0, 5), value, ...NUMBERS });

/** Every byte at every place of a word and of the rest after it. */
const EVERY_BYTE = Array.from({ length: 256 * 7 }, (_, i) =>
  entryWith(new Uint8Array(7).fill(0x61).with(i % 7, i / 7)),
);
const TEXTS = ['', 'ü€', '\ufeffa', '"'.repeat(5000), '\0'.repeat(100_000)].map((text) => entryWith(Buffer.from(text)));
const TYPED = [{ ...TEXTS[1]!, type: 'counter', siblings: [{ value: Uint8Array.of(1) }] }];

it.each([[[]], [EVERY_BYTE], [TEXTS], [TYPED]])('writes page %# as JSON.stringify does', (entries: KeyEntry[]) => {
  const others = { more: true, next: 'ü', count: undefined };
  for (const keysOnly of [false, true]) {
    const expected = JSON.stringify({ entries: entries.map((entry) => entryAsJson(entry, keysOnly)), ...others });
    expect(pageAsJson(entries, keysOnly, others).toString()).toBe(expected);
  }
});
