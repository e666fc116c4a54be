// @module-tag slow
// With stand-ins. What the scripts make of a real Helm and control plane: kubernetes/main.ts.
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { createStandIns, runWithStandIns } from './stand-ins.ts';

const check = (verb: string): string => `node /opt/hyper-install/hyper-install.mjs ${verb} --root /var/lib/hypersync`;

let box = '';
beforeEach(() => void (box = createStandIns()));
afterEach(() => rmSync(box, { recursive: true }));

const run = (command: readonly string[], fails?: string) => runWithStandIns(box, command, fails);

it.each([
  '--helm hs --compose .',
  '--helm hs --license x',
  '--compose . --values x',
  '--revision 2',
  '--helm hs --revision 1,a=b',
  '--helm hs --release 1,a=b',
  '--compose . --channel $HOME',
])('deploy.sh refuses %s', (words) =>
  expect(run(['deploy.sh', '--tier', 'CORE', ...words.split(' ')])).toEqual({ status: 64, calls: [] }),
);

describe('with --compose', () => {
  const compose = (words: string, fails?: string) => run([...words.split(' '), '--compose', box], fails);

  it('deploy.sh installs, starts stopped nodes, and then updates one node at a time', () => {
    const calls = [
      'run --rm -T install',
      'up --no-start install',
      'up --detach --no-deps --no-recreate n1 n2',
      'up --detach --no-deps --wait --wait-timeout 180 n1',
      'up --detach --no-deps --wait --wait-timeout 180 n2',
    ].map((call) => `compose ${call} (PRO 1 true)`);
    expect(compose('deploy.sh --tier PRO --yes')).toEqual({ status: 0, calls });
    expect(compose('deploy.sh --tier PRO --yes', '180 n1')).toEqual({ status: 69, calls: calls.slice(0, -1) });
  });

  it('a dry run and a failed installation change nothing', () => {
    expect(compose('deploy.sh --tier PRO --dry-run')).toEqual({ status: 0, calls: [] });
    expect(compose('deploy.sh --tier PRO', 'run')).toMatchObject({ status: 80, calls: { length: 1 } });
    expect(existsSync(join(box, '.env'))).toBe(false);
  });

  it('rollback.sh restores the previous tier and revision', () => {
    compose('deploy.sh --tier Basic');
    expect(compose('rollback.sh')).toEqual({ status: 78, calls: [] });
    compose('deploy.sh --tier PRO --revision 2');
    expect(compose('deploy.sh --tier PRO').calls[0]).toContain('(PRO 2 false)');
    expect(compose('rollback.sh').calls[0]).toContain('(Basic 1 false)');
  });

  it('deploy.sh keeps the release or channel until it gets another, and rollback.sh restores it', () => {
    expect(compose('deploy.sh --tier PRO --release 2027.1').calls[0]).toContain('(PRO 1 false release 2027.1)');
    expect(compose('deploy.sh --tier PRO').calls[0]).toContain('(PRO 1 false release 2027.1)');
    expect(compose('deploy.sh --tier PRO --channel beta').calls[0]).toContain('(PRO 1 false channel beta)');
    expect(compose('rollback.sh').calls[0]).toContain('(PRO 1 false release 2027.1)');
  });

  it('deploy.sh takes a release together with a channel, and reads them from a file with CRLF line ends', () => {
    const both = '(PRO 1 false release 7 channel lts)';
    expect(compose('deploy.sh --tier PRO --release 7 --channel lts').calls[0]).toContain(both);
    writeFileSync(join(box, '.env'), readFileSync(join(box, '.env'), 'utf8').replaceAll('\n', '\r\n'));
    expect(compose('deploy.sh --tier PRO').calls[0]).toContain(both);
  });

  it('validate.sh checks the installation and every node', () => {
    expect(compose('validate.sh')).toMatchObject({
      status: 0,
      calls: { 0: `compose run --rm -T install ${check('validate')}` },
    });
    expect(compose('validate.sh --dry-run').calls).toEqual([`compose run --rm -T install ${check('verify')}`]);
    expect(['validate', 'n2'].map((fails) => compose('validate.sh', fails).status)).toEqual([80, 69]);
  });
});

describe('with --helm', () => {
  const helm = (words: string, fails?: string) => run([...words.split(' '), '--helm', 'hs'], fails);

  it('deploy.sh allows the removal of plugins only with --yes, and fails if Helm fails', () => {
    expect(helm('deploy.sh --tier CORE --yes').calls[0]).toContain('allowLoss=true');
    expect(helm('deploy.sh --tier CORE', 'allowLoss=false').status).toBe(69);
  });

  it('deploy.sh replaces the release with a channel, and leaves both alone without either', () => {
    expect(helm('deploy.sh --tier CORE --channel beta').calls[0]).toContain('release= --set-string channel=beta');
    expect(helm('deploy.sh --tier CORE').calls[0]).not.toMatch(/release=|channel=/);
  });

  it('rollback.sh accepts a Helm revision, and refuses to roll back the first one', () => {
    expect(helm('rollback.sh --to 3').calls).toEqual(['rollback hs 3']);
    expect(helm('rollback.sh')).toEqual({ status: 78, calls: [] });
  });

  it('validate.sh requires every pod to be ready, and checks the installation of each', () => {
    expect(helm('validate.sh --namespace ours').calls).toEqual([
      '--namespace=ours wait pods --selector app.kubernetes.io/name=hypersync,app.kubernetes.io/instance=hs --for condition=Ready --timeout 1m',
      ...[0, 1].map((i) => `--namespace=ours exec pod/hs-${i} --container node -- ${check('validate')}`),
    ]);
    expect(['wait', 'hs-0'].map((fails) => helm('validate.sh', fails).status)).toEqual([69, 80]);
  });
});
