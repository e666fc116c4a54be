import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '@hypersync/network';
import { afterAll, expect, it } from 'vitest';
import { hostWith } from '../../api/test/running.ts';
import { program, programWith } from './program.ts';

const folder = mkdtempSync(join(tmpdir(), 'hypersync recover '));
afterAll(() => rmSync(folder, { recursive: true }));

it('recover finds the data of a service where its unit has put it, and makes none elsewhere', async () => {
  const host = hostWith('raft');
  const nodes = `n1=127.0.0.1:${await freePort()},n2=127.0.0.1:1,n3=127.0.0.1:2`;
  expect(await program(null, 'certs', '--nodes', nodes, '--out', folder)).toMatchObject({ code: 0 });
  const config = ['--config', join(folder, 'n1/node.yaml')];
  const service = [...config, '--data-dir', join(folder, 'services/n1')];
  const stop = new AbortController();
  const stdout = { write: () => stop.abort() };
  await programWith({ interrupted: stop.signal, stdout }, host, 'serve', ...service, '--api-address', '127.0.0.1:0');
  const recover = (flags: readonly string[]) => program(host, 'recover', ...flags, '--force-new-cluster');
  const lost = await recover(config);
  expect(lost).toMatchObject({ code: 65, err: expect.stringMatching(/HS-2050[^]*What to do: .*--data-dir/) });
  expect(existsSync(join(folder, 'n1/data'))).toBe(false);
  expect(await recover(service)).toMatchObject({ code: 0, out: expect.stringMatching(/Epoch 1\d{5} of raft/) });
});
