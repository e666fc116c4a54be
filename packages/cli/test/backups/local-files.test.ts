import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { requireRoom } from '../../src/commands/backups/local-files.ts';

it("fails a backup before it exceeds a pod's ephemeral storage, counting what is already staged", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'staging-'));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  });
  writeFileSync(join(folder, 'outgoing.partial'), Buffer.alloc(400));
  writeFileSync(join(mkdtempSync(join(folder, 'download-')), 'backup.snapshot'), Buffer.alloc(300));
  vi.stubEnv('HYPERSYNC_EPHEMERAL_STORAGE', '1000');
  await expect(requireRoom(folder, 101)).rejects.toMatchObject({
    code: 'HS-2942',
    message: expect.stringContaining("pod's ephemeral storage"),
  });
  vi.stubEnv('HYPERSYNC_EPHEMERAL_STORAGE', '0');
  await expect(requireRoom(folder, 101)).resolves.toBeUndefined();
});
