import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { CHART, outputOf } from '../programs.ts';

interface Pod {
  readonly metadata: { readonly labels: Readonly<Record<string, string>> };
  readonly spec: { readonly containers: readonly { readonly name: string; readonly command: readonly string[] }[] };
}

const FOLDER = {
  backups: { to: '/backups/shop' },
  extraVolumes: [{ name: 'backups', persistentVolumeClaim: { claimName: 'backups' } }],
  extraVolumeMounts: [{ name: 'backups', mountPath: '/backups' }],
};

/** Returns the pod of the members, and that of the Job that lists the backups. */
function podsOf(values: object): { readonly member: Pod; readonly list: Pod } {
  const text = outputOf(['helm', 'template', 'hs', CHART, '--values=-'], JSON.stringify({ ...FOLDER, ...values }));
  const objects = parseAllDocuments(text).map((one) => one.toJS());
  const specOf = (wanted: string) => objects.find(({ kind }) => kind === wanted).spec;
  return { member: specOf('StatefulSet').template, list: specOf('CronJob').jobTemplate.spec.template };
}

const argumentsOf = ({ spec }: Pod, container: string): string | undefined =>
  spec.containers
    .find(({ name }) => name === container)
    ?.command.slice(2)
    .join(' ');

describe("the chart's backups", () => {
  it('are searched in both places, by a new cluster and by a Job that is no member', () => {
    const { member, list } = podsOf({ backups: { ...FOLDER.backups, at: '02:30' }, restore: { from: '/backups/old' } });
    expect(argumentsOf(member, 'backups')).toContain('--at=02:30');
    expect(argumentsOf(member, 'restore')).toBe('restore latest --from=/backups/old --to=/backups/shop --exact');
    expect(argumentsOf(list, 'list')).toBe('list --from=/backups/shop --from=/backups/old');
    expect(list.metadata.labels['app.kubernetes.io/name']).not.toBe(member.metadata.labels['app.kubernetes.io/name']);
  });

  it('are not restored with the name none', () => {
    const { member } = podsOf({ restore: { backup: 'none' } });
    expect(argumentsOf(member, 'restore')).toBeUndefined();
    expect(argumentsOf(member, 'backups')).not.toContain('--at');
  });

  it('keep to a time of day only at an interval that fits a day', () => {
    expect(() => podsOf({ backups: { ...FOLDER.backups, at: '02:30', every: '7h' } })).toThrow('must divide a day');
  });
});

describe('the container that takes the backups', () => {
  /** Runs its script with a runtime that fails with this exit code. The script's first pause ends it with 99. */
  function schedule(exitCode: number) {
    const script = `
      mount -t tmpfs tmpfs /run && mount -t tmpfs tmpfs /tmp && install -D /dev/null /run/hypersync/pid
      hypersync() { echo 'error: the reason' >&2; return ${exitCode}; }
      sleep() { return 99; }
      ${readFileSync(join(CHART, 'files/backups.sh'), 'utf8')}`;
    const command = ['sh', '-c', script, 'backups.sh', 'schedule', '--to=/backups', '--at=02:30'];
    const { status, stderr } = spawnSync('unshare', ['--map-root-user', '--mount', ...command], { encoding: 'utf8' });
    return [status, stderr];
  }

  it('exits with the reason if the runtime refuses the schedule', () => {
    expect(schedule(64)).toEqual([64, 'error: the reason\n']);
  });

  it('waits and tries again after any other failure', () => {
    expect(schedule(74)).toEqual([99, 'error: the reason\n']);
  });
});
