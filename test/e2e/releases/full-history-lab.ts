/**
 * @file Measures a release of every package after a long history of such releases, for the benchmark group `releases`.
 * The argument is the number of releases. It prints one line of JSON with CPU times in ms, and fails unless the
 * registry, the installer and npm still work.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '@hypersync/base';
import { openWorkspace, ownCheckout } from '../../../packages/delivery/publisher/src/index.ts';
import { storeState, withLongHistory } from '../../../packages/delivery/publisher/test/state/long-history.ts';
import { setup } from '../harness/shared.ts';
import { Vendor } from '../harness/vendor.ts';

const ROUNDS = 3;
const MAIN = join(ownCheckout(), 'packages/delivery/publisher/src/main.ts');
const REPORT = 'data:text/javascript,process.on("exit",()=>console.error(JSON.stringify(process.cpuUsage())))';

function succeed(command: string, args: readonly string[]): string {
  const { status, stderr } = spawnSync(command, args, { encoding: 'utf8', maxBuffer: Infinity });
  if (status !== 0) throw new Error(stderr);
  return stderr;
}

function cpuTime(vendor: Vendor, ...args: readonly string[]): number {
  const flags = ['-w', vendor.path('vendor'), '--passphrase-file', vendor.path('pass')];
  const stderr = succeed(process.execPath, ['--import', REPORT, MAIN, ...args, ...flags]);
  const { user, system } = JSON.parse(stderr.trim().split('\n').at(-1)!) as NodeJS.CpuUsage;
  return (user + system) / 1000;
}

const removeShared = setup();
const old = await Vendor.create();
const workspace = openWorkspace({ directory: old.path('vendor'), clock: systemClock });
storeState(workspace.paths.tree, withLongHistory(workspace, Number(process.argv[2])));
await old.publish('publish', '--name', 'long');

const times = { first: [] as number[], late: [] as number[], recall: [] as number[] };
for (let round = 0; round < ROUNDS; round++) {
  const version = `3.${round}.0`;
  await old.publish('build', '--version', version);
  const fresh = await Vendor.empty();
  for (const name of readdirSync(workspace.paths.builds).filter((file) => file.includes(`-${version}.`)))
    cpSync(join(workspace.paths.builds, name), fresh.path('vendor/builds', name));
  times.first.push(cpuTime(fresh, 'publish'));
  times.late.push(cpuTime(old, 'publish'));
  times.recall.push(cpuTime(old, 'recall', `raft@${version}`, '--level', 'warn', '--reason', 'slow'));
  await fresh.close();
}

await old.serve();
const license = await old.license('pro');
for (const flags of [['follower'], ['pinned', '--release', '1']] as const) {
  const { code, stderr } = await old.install(flags[0], '--tier', 'pro', '--license', license, ...flags.slice(1));
  if (code !== 0) throw new Error(stderr);
}
const npm = ['--registry', old.address, '--cache', old.path('npm'), '--no-update-notifier', '--dry-run'];
succeed('npm', ['pack', '@hypersync/base@0.0.7', ...npm]);
console.log(JSON.stringify(times));
await old.close();
removeShared();
