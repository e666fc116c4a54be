// Writes the fixtures of a release with that release's own programs:
//   node test/compat/generate/main.ts VERSION
import { copyFileSync, existsSync, writeFileSync } from 'node:fs';
import { homedir, hostname } from 'node:os';
import { join } from 'node:path';
import { setup } from '../../e2e/harness/shared.ts';
import { checkOut, CURRENT } from '../harness/checkout.ts';
import { archivePath, commandLinePath, fixture, Scratch, writeArchive, type ArchiveName } from '../harness/fixture.ts';
import { stateHashesPath } from '../harness/state-hash.ts';
import { isSince020, isSince030, isSince040, RELEASES, type Release } from '../releases.ts';
import { commandLineSurface } from '../surface/command-line.ts';
import { writeChart } from './chart.ts';
import { writeClusters } from './clusters.ts';
import { writeDelivery } from './delivery.ts';
import { writeHosts } from './hosts.ts';
import { writeLines } from './lines.ts';
import { writeOperations } from './operations.ts';
import { writeRollout } from './rollout.ts';
import { writeServices } from './services.ts';
import { writeStateHashes } from './state-hashes.ts';
import { writeUnraised } from './unraised.ts';

/** Writes the archives that do not exist yet. Delete one to write it again. */
async function generate(release: Release): Promise<void> {
  const forbidden = [CURRENT.root, `${homedir()}/.`, `"${hostname()}"`];
  const write = async (name: ArchiveName, fill: (directory: string) => Promise<void>): Promise<void> => {
    const path = archivePath(release, name);
    if (existsSync(path)) return;
    using scratch = new Scratch();
    await fill(scratch.path);
    console.log(`${path}: ${writeArchive(path, scratch.path, forbidden)} bytes`);
  };
  await write('delivery', async (directory) => writeDelivery(release, await checkOut(release), directory));
  const root = join(await fixture(release, 'delivery'), 'host');
  if (isSince020(release)) await write('services', (directory) => writeServices(release, root, directory));
  await write('clusters', (directory) => writeClusters(release, root, directory));
  if (isSince020(release) && !existsSync(stateHashesPath(release))) await writeStateHashes(release);
  await write('unraised', (directory) => writeUnraised(release, root, directory));
  if (isSince030(release)) await write('rollout', (directory) => writeRollout(release, directory));
  if (isSince040(release)) {
    await write('lines', (directory) => writeLines(release, directory));
    await write('operations', (directory) => writeOperations(release, root, directory));
    await write('chart', (directory) => writeChart(release, directory));
    await write('hosts', (directory) => writeHosts(release, directory));
  }
  if (existsSync(commandLinePath(release)) || release !== RELEASES.at(-1)) return;
  const commandLine = await commandLineSurface(await checkOut(release));
  writeFileSync(commandLinePath(release), `${commandLine.join('\n')}\n`);
}

const release = RELEASES.find(({ version }) => version === process.argv[2]);
if (release === undefined) throw new Error('Pass a version that test/compat/releases.ts lists.');
const cleanUp = setup();
try {
  // An installation's launchers record the path of Node, which must not be one in the maintainer's checkout.
  using scratch = new Scratch();
  copyFileSync(process.execPath, join(scratch.path, 'node'));
  process.execPath = join(scratch.path, 'node');
  await generate(release);
} finally {
  cleanUp();
}
