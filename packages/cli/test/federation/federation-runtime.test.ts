// @module-tag slow
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { PATIENT } from './federation-workspace.ts';
import { sharedInstallation } from '../shared-installation.ts';

const MODULES = fileURLToPath(new URL('../../../../node_modules', import.meta.url));
const run = promisify(execFile);

const PROGRAM = `
import { HighestEpochElection, NotLeaderError, Role, type Election } from '@hypersync/runtime/federation';

const role = new Role({ nodeId: 'a' });
role.onPromote(() => console.log('promoted'));
const election: Election = new HighestEpochElection({ role, environment: 'dev' });
await election.start();
await role.settled();
const { stdout } = await role.shGuarded(['echo', 'guarded']);
await election.stop();
const refusal: unknown = await role.shGuarded(['true']).catch((error: unknown) => error);
console.log(stdout.trim(), refusal instanceof NotLeaderError);
// @ts-expect-error The types are not any.
role.missing?.();
`;

describe('the federation in the runtime that the publisher builds', { tags: ['slow'] }, () => {
  let folder: string;
  let runtime: string;
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'hypersync-federation-'));
    runtime = join(folder, 'node_modules/@hypersync/runtime');
    cpSync(realpathSync(join(await sharedInstallation(), 'current/runtime')), runtime, { recursive: true });
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  function start(env: Record<string, string>, name: string, ...argv: string[]) {
    const child = spawn(
      process.execPath,
      [join(runtime, 'runtime.mjs'), 'federation', name, '--output', 'json', ...argv],
      {
        cwd: folder,
        env: { DOCKER_HOST: `unix://${folder}/docker.sock`, ...env },
      },
    );
    onTestFinished(() => void child.kill());
    const lines: Record<string, unknown>[] = [];
    let log = '';
    createInterface(child.stdout).on('line', (line) => lines.push(JSON.parse(line) as Record<string, unknown>));
    child.stderr.on('data', (text: Buffer) => (log += text.toString()));
    return { child, lines, log: () => log, closed: once(child, 'close') };
  }

  it('shows an election and a failover in the demo, whatever is configured, and leaves nothing behind', async () => {
    const temporary = join(folder, 'tmp');
    mkdirSync(temporary);
    const { lines, log, closed } = start({ TMPDIR: temporary, BRH_CONSENSUS_ENABLED: 'false' }, 'demo');
    expect(await closed, log()).toEqual([0, null]);
    for (const line of lines) checkOutput(line);
    expect(lines).toMatchObject([
      { step: 'started' },
      { step: 'elected', leader: 'node-a' },
      { step: 'refused', message: expect.stringMatching(/not-leader, and refers to http:/) },
      { step: 'killed', leader: null },
      { step: 'failed-over', leader: 'node-b' },
      { step: 'finished' },
    ]);
    expect(lines[4]!['term']).toBeGreaterThan(lines[1]!['term'] as number);
    expect(readdirSync(temporary)).toEqual([]);
  });

  it('reloads on SIGHUP, and stops gracefully on SIGTERM and SIGINT', async () => {
    const seal = { DOMINION_SEAL: 'a-shared-secret' };
    const forge = start(seal, 'forge', '--listen', '127.0.0.1:0', '--data-dir', 'forge');
    await expect.poll(() => forge.lines, PATIENT).toMatchObject([{ kind: 'federation-forge' }]);
    const env = { ...seal, FORGE_DOMINION_ROOT: forge.lines[0]!['url'] as string, BRH_NODE_ID: 'a', BRH_ENV: 'dev' };
    const agent = start(env, 'agent');
    await expect.poll(() => agent.lines, PATIENT).toMatchObject([{ role: 'leader' }]);
    for (const { child, log } of [forge, agent]) {
      child.kill('SIGHUP');
      await expect.poll(log, PATIENT).toContain('The secrets were reloaded.');
    }
    agent.child.kill('SIGTERM');
    expect(await agent.closed).toEqual([0, null]);
    expect(await (await fetch(`${env.FORGE_DOMINION_ROOT}/federation/leader`)).json()).toMatchObject({ leader: null });
    forge.child.kill('SIGINT');
    expect(await forge.closed).toEqual([0, null]);
  });

  it('passes the output of a guarded command through while it runs, without a limit', async () => {
    const script = `printf '{"padding":"%2000000s"}\\n' x; echo working >&2; exec sleep 100`;
    const { child, lines, log, closed } = start(
      { BRH_NODE_ID: 'a', BRH_ENV: 'dev', BRH_LISTEN: '127.0.0.1:0' },
      'run',
      '--alone',
      '--',
      'sh',
      '-c',
      script,
    );
    await expect.poll(() => lines.length, PATIENT).toBe(2);
    checkOutput(lines[0]);
    expect(lines[1]!['padding']).toHaveLength(2_000_000);
    child.kill('SIGHUP');
    await expect.poll(log, PATIENT).toContain('The secrets were reloaded.');
    await expect.poll(log, PATIENT).toContain('working\n');
    expect(log()).not.toContain('Stopping on request.');
    child.kill('SIGTERM');
    expect(await closed).toEqual([0, null]);
  });

  it('is not loaded by serve', async () => {
    const hook = `import { registerHooks } from 'node:module';
      registerHooks({ load: (url, context, next) => (console.log(url), next(url, context)) });`;
    const loadsFederation = async (...argv: string[]): Promise<boolean> => {
      const flags = ['--import', `data:text/javascript,${encodeURIComponent(hook)}`, join(runtime, 'runtime.mjs')];
      // Both commands load their code and then fail, because nothing is configured.
      const { stdout } = await run(process.execPath, [...flags, ...argv], { cwd: folder, env: {} }).catch(
        (failure: { stdout: string }) => failure,
      );
      const files = stdout.split('\n').filter((url) => url.startsWith('file:'));
      return files.some((url) =>
        /Promoted to leader|seconds between elections/.test(readFileSync(new URL(url), 'utf8')),
      );
    };
    expect([await loadsFederation('serve'), await loadsFederation('federation', 'history')]).toEqual([false, true]);
  });

  it('comes with every file of deployment/systemd', () => {
    const units = readdirSync(new URL('../../../../deployment/systemd', import.meta.url));
    expect(readdirSync(join(runtime, 'systemd'))).toEqual(units);
  });

  it('is a library with types, and comes with the schema of its configuration', async () => {
    const typeRoots = [join(MODULES, '@types')];
    const compilerOptions = {
      module: 'nodenext',
      lib: ['es2026'],
      strict: true,
      noEmit: true,
      types: ['node'],
      typeRoots,
    };
    writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
    writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions, files: ['program.ts'] }));
    writeFileSync(join(folder, 'program.ts'), PROGRAM);
    const checked = await run(join(MODULES, '.bin/tsc'), ['-p', folder]).catch((failure: unknown) => failure);
    expect(checked).toEqual({ stdout: '', stderr: '' });
    expect((await run(process.execPath, [join(folder, 'program.ts')])).stdout).toBe('promoted\nguarded true\n');
    expect(readdirSync(join(runtime, 'schemas'))).toEqual(['federation-configuration.schema.json']);
  });
});
