import { codes, ERRORS, HyperSyncError } from '@hypersync/base';
import { adaptInstallerAdvice, findSite, hintHere, steps, useSite, type Site } from '@hypersync/base/steps';
import { expect, it } from 'vitest';
import { withProgramPaths } from '../../src/program-paths.ts';
import { FakeSystem } from './fake-system.ts';

const ENROLLED: Site = { kind: 'enrolled', node: 'n1' };
const COMPOSE: Site = { kind: 'compose', node: 'n2' };
const POD: Site = { kind: 'pod', node: 'hs-1', namespace: 'ours' };

const allSteps = (site: Site): string =>
  Object.values({ ...steps(site), installer: '' })
    .map((step) => (typeof step === 'string' ? step : (step as (...names: string[]) => string)('n3', '3')))
    .join('\n');

it('tells the sites apart by their files', () => {
  const system = new FakeSystem();
  const configuration = system.write('/etc/hypersync/n1/node.yaml', '');
  const after = (path: string, content = '') => {
    system.write(path, content);
    return findSite(configuration, { POD_NAME: 'hs-1' }, system.root);
  };
  expect(after('/etc/hypersync/node.yaml', 'consensus:\n  node_id: "n2"')).toEqual({ kind: 'process' });
  expect(after('/var/lib/hypersync-nodes/n1/node')).toEqual({ kind: 'service', node: 'n1', configuration });
  expect(after('/etc/hypersync/n1/enrollment.json')).toEqual(ENROLLED);
  expect(after('/usr/local/bin/hypersync-compose')).toEqual(COMPOSE);
  system.write('/settings/node.json', '{"domain":"hs-peers.ours.svc.cluster.local"}');
  expect(after('/settings/copy-identity.sh')).toEqual(POD);
});

it.each([
  [ENROLLED, /certs|members add|--join true|hypersync serve|docker|kubectl/],
  [COMPOSE, /sudo|systemctl|hyper-install|--join|kubectl/],
  [POD, /sudo|systemctl|hyper-install|--join|certs|members add|wipe|docker/],
])('the steps for %o have no command of another site', (site, foreign) => {
  expect(allSteps(site)).not.toMatch(foreign);
});

it.each([codes.apiUnauthenticated, codes.clientUnauthenticated])(
  '%s says how this site issues a certificate',
  (code) => {
    expect(hintHere(new HyperSyncError(code, ''))).toContain('hypersync certs --clients');
    using _ = useSite(() => ENROLLED);
    expect(hintHere(new HyperSyncError(code, ''))).toMatch(/^(?!.*certs).*sudo hypersync clients issue/);
  },
);

it.each([
  [COMPOSE, 'HYPERSYNC_ALLOW_LOSS=true in .env'],
  [POD, "the chart's value allowLoss=true"],
])('no hint asks %o to change its installation with the installer', (site, consent) => {
  using _ = useSite(() => site);
  expect(adaptInstallerAdvice('Run it again with --yes.')).toBe(`Run it again with ${consent}.`);
  for (const { hint } of Object.values(ERRORS))
    expect(adaptInstallerAdvice(hint)).not.toMatch(/hyper-install (upgrade|rollback|--tier \w)/);
});

it('advice has the full path of a program that is not on the PATH', () => {
  const system = new FakeSystem();
  const environment = { env: { PATH: system.folder('/bin') }, ownRoot: '/opt/hs' };
  expect(withProgramPaths(environment, 'Run sudo hypersync leave.')).toBe('Run sudo /opt/hs/bin/hypersync leave.');
  system.write('/bin/hypersync', '');
  expect(withProgramPaths(environment, 'Run sudo hypersync leave.')).toBe('Run sudo hypersync leave.');
});
