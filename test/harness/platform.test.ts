import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, realpathSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { parseElapsed } from '../../packages/base/src/platform/processes.ts';
import { removeTree } from '../e2e/harness/shared.ts';
import { macosEnvironment } from './macos/environment.ts';

const box = realpathSync(mkdtempSync(join(tmpdir(), 'platform-')));
afterAll(() => removeTree(box));
const MACOS = macosEnvironment(box);
const PLATFORM = 'packages/base/src/platform/index.ts';

/** Runs the body of an async function in another process. It sees a module as `tested`, and the argument as `path`. */
function evaluate(variables: object, module: string, body: string, path = '') {
  const program = `import * as tested from ${JSON.stringify(new URL(`../../${module}`, import.meta.url))};
    console.log(JSON.stringify(await (async (path) => { ${body} })(process.argv[1]) ?? null));`;
  const env = { ...process.env, ...variables };
  return JSON.parse(execFileSync(process.execPath, ['-e', program, path], { env, encoding: 'utf8' }));
}

describe.each([
  ['this system', {}],
  ['macOS', MACOS],
])('with the code paths of %s', (name, variables) => {
  const folder = join(box, name, 'a folder');
  mkdirSync(folder, { recursive: true });

  it('a read-only directory can be renamed, and keeps its mode also when that fails', () => {
    mkdirSync(join(folder, 'staged'), 0o555);
    const body = `tested.renameEntry(path + '/staged', path + '/final');
      try { tested.renameEntry(path + '/final', path + '/missing/final'); } catch ({ code }) { return code; }`;
    expect(evaluate(variables, PLATFORM, body, folder)).toBe('ENOENT');
    expect(statSync(join(folder, 'final')).mode & 0o777).toBe(0o555);
  });

  it('a Unix socket works in a directory with a long path', () => {
    const long = join(folder, 'x'.repeat(120));
    mkdirSync(long);
    const body = `using served = tested.unixSocketAddress(path, 'a.sock'), dialed = tested.unixSocketAddress(path, 'a.sock');
      await using server = net.createServer((socket) => socket.end('hello')).listen(served.path);
      const reply = String(await net.connect(dialed.path).toArray());
      return { reply, files: fs.readdirSync(path), address: served.path };`;
    const { address, ...result } = evaluate(variables, PLATFORM, body, long);
    expect(result).toEqual({ reply: 'hello', files: ['a.sock'] });
    expect(existsSync(long)).toBe(true);
    if (variables === MACOS) expect(existsSync(dirname(address))).toBe(false);
  });

  it("the installer finds the data directory and the uptime of its own installation's node", async ({ skip }) => {
    skip(variables === MACOS && !['/usr/bin/lsof', '/usr/sbin/lsof'].some(existsSync), 'lsof is not installed');
    const script = 'exec 3>lock; echo; read line';
    const node = spawn('sh', ['-c', script, `${folder}/current/runtime/runtime.mjs`, 'serve'], { cwd: folder });
    onTestFinished(() => void node.kill());
    await once(node.stdout, 'data');
    const body = `return [tested.runningDataDirs(path), tested.nodeUptimes(path), tested.nodeUptimes(path + '2')];`;
    expect(evaluate(variables, 'installer/src/nodes/processes.ts', body, folder)).toEqual([
      [folder],
      [expect.toSatisfy((ms: number) => Math.abs(ms) < 120_000)],
      [],
    ]);
  });
});

it("on macOS, the kernel's counters and tables have defaults", () => {
  const body = `return [tested.describePlatform().support, tested.anonymousBytes() > 0, tested.bytesRead(),
    String(tested.openFileLimit()), tested.mountTable() + tested.routeTable() + await tested.tcpTable()];`;
  expect(evaluate(MACOS, PLATFORM, body)).toEqual(['development', true, 0, 'Infinity', '']);
});

it('on macOS, a guarded command is refused with the reason', () => {
  const body = 'return tested.resolveContainment().catch(({ code, message }) => `${code} ${message}`);';
  const refusal = evaluate(MACOS, 'packages/base/src/command-guard/containment.ts', body);
  expect(refusal).toMatch(/^HS-1620 .* needs Linux, but this is darwin/);
});

it.each([
  ['  00:07\n', 7000],
  ['01:02:03', 3_723_000],
  ['2-00:00:01', 172_801_000],
  ['', null],
])('the elapsed time %j of ps is %s ms', (text, ms) => {
  expect(parseElapsed(text)).toBe(ms);
});
