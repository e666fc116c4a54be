// @module-tag slow
import { copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { CertifiedCluster, certificateOf } from './certified-cluster.ts';
import { SecuredCluster, tenantsAnd } from './secured-cluster.ts';

const PAGE = readFileSync(new URL('../../../docs/operations/disaster-recovery.md', import.meta.url), 'utf8');
const POLICY = tenantsAnd('  ops: { roles: [admin] }\n');
const AS_OPS = '--token-file ops.token';

function commandsUnder(heading: string): string[] {
  const section = PAGE.split(`### ${heading}\n`)[1]!.split(/^#+ /m)[0]!;
  return [...section.replaceAll(/\\\n */g, '').matchAll(/^ *(hypersync .*)$/gm)].map(([, line]) => line!);
}

/** Fills a cluster, backs it up as the manual says, and copies the files to the directory of another one. */
async function backUpInto(fresh: SecuredCluster): Promise<void> {
  const old = new SecuredCluster();
  await old.form(['n1']);
  old.write('passphrase', 'a long enough passphrase');
  for (const line of [
    `access apply ${old.write('policy.yaml', POLICY)}`,
    'access set --personal-data on --audit-writes acme/',
    'propose acme/card 4711',
    'personal-data put alice billing city Trieste',
    'personal-data put bob billing city Bergen',
    'personal-data erase bob --yes',
    ...commandsUnder('Before a disaster'),
  ])
    await old.succeed(old.on('n1'), `${line} ${AS_OPS}`);
  await old.nodes.get('n1')!.stop();
  for (const name of ['values.backup', 'keys.backup', 'passphrase'])
    copyFileSync(join(old.folder, name), join(fresh.folder, name));
}

const tokenOf = (name: string): string => `--token-file ${name}.token`;

it.each([
  ['tokens', SecuredCluster, tokenOf, /lock its author out/],
  ['only certificates', CertifiedCluster, certificateOf, /"local"[^]*--cert and --key/],
])(
  'brings back the data, the policy and the personal data in a new cluster with %s, as the manual says',
  async (_, Cluster, as, advice) => {
    const fresh = new Cluster();
    await backUpInto(fresh);
    await fresh.form(['m1', 'm2', 'm3']);
    const commands = commandsUnder('After a disaster').map((line) => line.replace(certificateOf('ops'), as('ops')));
    expect(commands).toHaveLength(6);
    const restore = commands.find((line) => line.includes('snapshot restore'))!;
    const unaddressed = await fresh.run({}, restore);
    expect(unaddressed.err).toContain('No node was specified');
    const anonymous = await fresh.run(fresh.on('m1'), restore.replace(` ${as('ops')}`, ''));
    expect(anonymous.err).toContain('HS-2625');
    expect(anonymous.err).toMatch(advice);
    expect(anonymous.err).toContain('--security keep');
    expect((await fresh.run(fresh.on('m1'), 'read acme/card')).out).not.toContain('4711');
    for (const line of commands) expect((await fresh.succeed(fresh.on('m1'), line)).err).not.toContain('Warning');

    for (const id of ['m1', 'm2', 'm3']) {
      const run = (line: string) => fresh.run(fresh.on(id), line);
      expect((await run(`read acme/card ${as('shop')}`)).out).toContain('4711');
      expect((await run(`read acme/card ${as('rival')}`)).code).toBe(77);
      expect((await run(`personal-data get alice billing city ${as('ops')}`)).out).toContain('Trieste');
      expect((await fresh.json(id, `personal-data list bob ${as('ops')}`)).values).toEqual([]);
      const { settings } = await fresh.json(id, `access show ${as('ops')}`);
      expect(settings).toMatchObject({ audit: { writes: ['acme/'] } });
    }
  },
);
