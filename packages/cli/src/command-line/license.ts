import { examples } from '@hypersync/base/command-line';
import type { LicenseFlags } from '../commands/license/index.ts';
import type { NodeFlags } from '../remote/endpoints.ts';
import type { AddGroup } from './add.ts';
import { asSetting, viaApi } from './cluster.ts';

const online = () => import('../commands/online.ts');

/** Registers the `license` commands. */
export function addLicense(addGroup: AddGroup): void {
  const add = addGroup('license', 'show or replace the license of the cluster');
  viaApi(
    add<NodeFlags>('show', 'show the license of each member', async (context, flags) =>
      (await online()).showLicense(context, flags),
    ),
  ).addHelpText('after', examples('hypersync license show'));
  asSetting(
    add<LicenseFlags>(
      'set <file>',
      'give a license to all members, including those that are down or join later',
      async (context, flags, [file]) => (await online()).setLicense(context, flags, file!),
    ).option('--force', 'accept a license of another customer'),
  ).addHelpText('after', examples('hypersync license set renewed.jwt'));
}
