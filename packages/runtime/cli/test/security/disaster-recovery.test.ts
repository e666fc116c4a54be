import { copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { SecuredCluster, TENANTS } from './secured-cluster.ts';

const PAGE = readFileSync(new URL('../../../../docs/operations/disaster-recovery.md', import.meta.url), 'utf8');
const POLICY = `${TENANTS.replace('principals:\n', '$&  ops: { roles: [admin] }\n')}unlisted: deny\n`;
const AS_OPS = '--token-file ops.token';

function commandsUnder(heading: string): string[] {
  const section = PAGE.split(`### ${heading}\n`)[1]!.split(/^#+ /m)[0]!;
  return [...section.matchAll(/^ *(hypersync .*)$/gm)].map(([, line]) => `${line} ${AS_OPS}`);
}

it('brings back the data, the policy and the personal data in a new cluster with the commands of the manual', async () => {
  const old = new SecuredCluster();
  await old.form(['n1']);
  for (const line of [
    `access apply ${old.write('policy.yaml', POLICY)}`,
    'access set --personal-data on --audit-writes acme/',
    'propose acme/card 4711',
    'personal-data put alice billing city Trieste',
    'personal-data put bob billing city Bergen',
    'personal-data erase bob --yes',
  ])
    await old.succeed(old.on('n1'), `${line} ${AS_OPS}`);
  old.write('passphrase', 'a long enough passphrase');
  for (const line of commandsUnder('Before a disaster')) await old.succeed(old.on('n1'), line);
  await old.nodes.get('n1')!.stop();

  const fresh = new SecuredCluster();
  for (const name of ['values.backup', 'keys.backup', 'passphrase'])
    copyFileSync(join(old.folder, name), join(fresh.folder, name));
  await fresh.form(['m1', 'm2', 'm3']);
  const commands = commandsUnder('After a disaster');
  expect(commands).toHaveLength(4);
  const asMember = await fresh.run(fresh.on('m1'), commands[0]!.replace(` ${AS_OPS}`, ''));
  expect(asMember.err).toContain('HS-2625');
  expect((await fresh.run(fresh.on('m1'), 'read acme/card')).out).not.toContain('4711');
  for (const line of commands) await fresh.succeed(fresh.on('m1'), line);

  for (const id of ['m1', 'm2', 'm3']) {
    const run = (line: string) => fresh.run(fresh.on(id), line);
    expect((await run('read acme/card --token-file shop.token')).out).toContain('4711');
    expect(await fresh.as('rival', id, 'read acme/card')).toBe(77);
    expect((await run(`personal-data get alice billing city ${AS_OPS}`)).out).toContain('Trieste');
    expect((await fresh.json(id, `personal-data list bob ${AS_OPS}`)).values).toEqual([]);
    expect((await fresh.json(id, `access show ${AS_OPS}`)).settings).toMatchObject({ audit: { writes: ['acme/'] } });
  }
});
