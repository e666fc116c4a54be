/** @file Founds and joins a cluster on two systemd hosts, and keeps the files that those commands have written. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { Site } from '../../hosts/harness/site.ts';
import { checkOut } from '../harness/checkout.ts';
import { Deployment } from '../harness/deployment.ts';
import { Scratch } from '../harness/fixture.ts';
import { Shell } from '../harness/programs.ts';
import { isSince050, type Release } from '../releases.ts';

const FOLDERS = {
  h1: ['/etc/hypersync/h1', '/var/lib/hypersync-issuer', '/var/lib/hypersync-clusters', '/var/lib/hypersync-backups'],
  h2: ['/etc/hypersync/h2', '/var/lib/hypersync-clusters'],
};

export async function writeHosts(release: Release, directory: string): Promise<void> {
  using scratch = new Scratch();
  const files = await writeInstallationFiles(release, scratch.path);
  await using site = await Site.create();
  const [h1, h2] = await site.boot(2);
  const install = './dist/hyper-install-linux-* --offline dist/bundle.tgz --self-test-timeout 600';
  for (const host of [h1, h2]) await host.put(files, '/root');
  await h1.run(`${install} --tier basic --license dist/license.jwt --init --invitation invitation.txt`);
  // It admits two hosts, so one use is left.
  const invitation = await h1.read('invitation.txt');
  await h2.write('invitation.txt', invitation);
  await h2.run(`${install} --join invitation.txt`);
  const revoked = await h1.json<Record<'id' | 'invitation', string>>('hypersync invite --output json');
  await h1.run(`hypersync invite revoke ${revoked.id}`);
  await h1.run('hypersync clients issue shop --role write && hypersync put color blue && hypersync backups run');

  const recorded = {
    at: Date.now(),
    invitations: await h1.json('hypersync invite list --output json'),
    clients: await h1.json('hypersync clients list --output json'),
  };
  writeFileSync(join(directory, 'output.json'), JSON.stringify(recorded));
  writeFileSync(join(directory, 'invitation.txt'), invitation);
  writeFileSync(join(directory, 'revoked-invitation.txt'), revoked.invitation);
  for (const [name, host] of [
    ['h1', h1],
    ['h2', h2],
  ] as const) {
    for (const folder of FOLDERS[name]) {
      const target = join(directory, name, dirname(folder));
      mkdirSync(target, { recursive: true });
      await host.get(folder, target);
    }
  }
  if (!isSince050(release)) return;

  await h1.run('hypersync issuer backup issuer.backup && hypersync issuer start --new-ca');
  await h1.get('/root/issuer.backup', directory);
  mkdirSync(join(directory, 'new-ca'));
  await h1.get('/var/lib/hypersync-issuer', join(directory, 'new-ca'));
}

/** The hosts run on the real clock, so they cannot use the vendor of the `delivery` archive. */
async function writeInstallationFiles(release: Release, directory: string): Promise<string> {
  const checkout = await checkOut(release);
  const it = new Deployment(directory, new Shell());
  const dist = join(directory, 'dist');
  writeFileSync(it.passphrase, 'a passphrase for throwaway test keys\n', { mode: 0o600 });
  await it.publish(checkout, 'init', '--vendor', 'Compatibility', '--registry', 'http://127.0.0.1:4873');
  await it.publish(checkout, 'build');
  await it.publish(checkout, 'publish');
  await it.publish(checkout, 'installer', '--platform', `linux-${process.arch}`, '--out', dist);
  const terms = ['--customer', 'Customer', '--tier', 'basic'];
  await it.publish(checkout, 'license', 'issue', ...terms, '--out', join(dist, 'license.jwt'));
  await it.publish(checkout, 'bundle', '--tier', 'basic', '--out', join(dist, 'bundle.tgz'));
  return dist;
}
