/** @file Lists what a registry answers. */
import { readFileSync } from 'node:fs';
import { installedPackages, versionsByName, type Deployment } from '../harness/deployment.ts';
import { fieldsOf } from './json.ts';

/** The status and the JSON fields of the response to each registry route, with and without a license. */
export async function registrySurface(url: string, { license, root }: Deployment): Promise<readonly string[]> {
  const version = versionsByName(installedPackages(root))['@hypersync/mechanism-raft'];
  const npmRoutes = [
    '/@hypersync%2fmechanism-raft',
    '/@hypersync/mechanism-raft',
    `/@hypersync/mechanism-raft/-/mechanism-raft-${version}.tgz`,
    `/-/npm/v1/attestations/@hypersync%2fmechanism-raft@${version}`,
    '/-/npm/v1/keys',
    '/-/ping',
    '/-/whoami',
    '/-/v1/search?text=raft',
  ];
  const routes = [
    ...npmRoutes,
    ...npmRoutes.map((route) => `/tiers/pro${route}`),
    `/-/hypersync/bundles/mechanism-raft-${version}.sigstore.json`,
    '/-/hypersync/tuf/metadata/1.root.json',
    '/-/hypersync/tuf/metadata/timestamp.json',
  ];
  const callers = { anonymous: {}, licensed: { authorization: `Bearer ${readFileSync(license, 'utf8').trim()}` } };
  const lines = [];
  for (const [caller, headers] of Object.entries(callers)) {
    for (const route of routes) {
      const response = await fetch(url + route, { headers });
      const body = await response.text();
      const isJson = response.headers.get('content-type')?.includes('json');
      lines.push(...fieldsOf(isJson ? JSON.parse(body) : null, `${caller} ${route} ${response.status} $`));
    }
  }
  return lines;
}
