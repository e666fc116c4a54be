/** @file The REST handlers for the license of the cluster. */
import { codes, HyperSyncError, tokenIn } from '@hypersync/base';
import type { Licenses, Node } from '@hypersync/host';
import type { Handler } from '../call.ts';
import type { LicenseChange } from '../rest.ts';

export const getLicense: Handler = async (_call, { node }) => licensesOf(node()).status;

export const setLicense: Handler = async ({ body, caller }, { node, audit }) => {
  const { license: text, dryRun = false, force = false } = body as LicenseChange;
  const [licenses, token] = [licensesOf(node()), tokenIn(text)];
  const checked = await licenses.give(token, { dryRun: true, force });
  if (dryRun) return checked;
  const { serial, tier } = checked.license;
  if (checked.changed) await audit?.record({ by: caller.name, event: 'license.given', facts: { serial, tier } });
  await licenses.give(token, { dryRun: false, force });
  return checked;
};

/** @throws HS-2019 if an application embeds the node. */
function licensesOf({ id, licenses }: Node): Licenses {
  if (licenses !== null) return licenses;
  throw new HyperSyncError(
    codes.unsupportedOperation,
    `Node "${id}" is embedded in an application, so it uses only the license of its own host.`,
    { hint: 'Run hyper-install license FILE on each host.' },
  );
}
