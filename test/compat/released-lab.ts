// Builds and serves the first release for the install benchmark. It prints one line of JSON, and stops when stdin
// closes.
import { once } from 'node:events';
import { setup } from '../e2e/harness/shared.ts';
import { checkOut } from './checkout.ts';
import { releasedDeployment } from './deployment.ts';
import { withRegistry } from './programs.ts';
import { RELEASES } from './releases.ts';

const cleanUp = setup();
try {
  const release = RELEASES[0]!;
  const { installer, license, tree } = await releasedDeployment(release);
  await withRegistry(await checkOut(release), tree, async (registry) => {
    console.log(JSON.stringify({ version: release.version, installer, license, registry }));
    await once(process.stdin.resume(), 'end');
  });
} finally {
  cleanUp();
}
