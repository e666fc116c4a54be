import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { AuditInventory } from '../../src/audit/inventory.ts';

it('warns of an inventory that cannot be read, but not of a missing one', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'hypersync-inventory-'));
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
  onTestFinished(() => {
    warn.mockRestore();
    rmSync(folder, { recursive: true });
  });
  const path = join(folder, 'audit.inventory');
  await AuditInventory.open(path, folder);
  expect(warn).not.toHaveBeenCalled();

  mkdirSync(path);
  expect((await AuditInventory.open(path, folder)).head).toBeNull();
  expect(warn).toHaveBeenCalledWith(expect.stringContaining('EISDIR'), expect.anything());
});
