// Builds and serves the first release for the install benchmark. It prints one line of JSON, and stops when stdin
// closes. The fixture will not do, because its metadata has expired by the real clock.
import { once } from 'node:events';
import { madeOnce, setup } from '../e2e/harness/shared.ts';
import { checkOut } from './harness/checkout.ts';
import { Deployment } from './harness/deployment.ts';
import { Shell } from './harness/programs.ts';
import { RELEASES } from './releases.ts';

const cleanUp = setup();
try {
  const release = RELEASES[0]!;
  const checkout = await checkOut(release);
  const shell = new Shell();
  const directory = await madeOnce('released-lab', (folder) => new Deployment(folder, shell).create(checkout));
  const { installer, license, tree } = new Deployment(directory, shell);
  await shell.withRegistry(checkout, tree, async (registry) => {
    console.log(JSON.stringify({ version: release.version, installer, license, registry }));
    await once(process.stdin.resume(), 'end');
  });
} finally {
  cleanUp();
}
