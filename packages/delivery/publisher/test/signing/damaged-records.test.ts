// @module-tag slow
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { codes } from '@hypersync/base';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { readKeys } from '../../src/index.ts';
import { readState, STATE_PATH } from '../../src/tree/catalog-state.ts';
import { vendorThat, type VendorBox } from '../test-vendor.ts';

let vendor: VendorBox;
beforeEach(async () => {
  vendor = await vendorThat('published');
});
afterEach(() => vendor.remove());

function dropField(path: string, field: string): void {
  writeFileSync(path, readFileSync(path, 'utf8').replace(`"${field}":`, '"unknown":'));
}

it.each(['yanked', 'signedBy', 'retired'])('refuses a publisher state that lacks the field %s', (field) => {
  const { paths, vendor: name } = vendor.workspace;
  dropField(join(paths.tree, field === 'retired' ? '.publish/releases/0000.json' : STATE_PATH), field);
  expect(() => readState(paths.tree, name)).toThrow(expect.objectContaining({ code: codes.treeInconsistent }) as Error);
});

it('refuses a key that lacks its time of creation', () => {
  dropField(join(vendor.workspace.paths.keys, 'keys.json'), 'created');
  expect(() => readKeys(vendor.workspace)).toThrow(expect.objectContaining({ code: codes.keyFileUnreadable }) as Error);
});
