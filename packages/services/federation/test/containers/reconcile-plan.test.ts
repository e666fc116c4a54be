import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { ContainerDetails } from '../../src/containers/engine/container.ts';
import { LABELS } from '../../src/containers/engine/labels.ts';
import { planAction, planRepair } from '../../src/containers/reconcile-plan.ts';
import type { RecordedContainer, StoredRecord } from '../../src/containers/records/record.ts';

const MANUAL = new URL('../../../../docs/reference/federation/containers.md', import.meta.url);
const VERSION = 5;

function record(change: Partial<RecordedContainer> = {}): StoredRecord & { readonly isUsable: true } {
  const container = { id: 'here', isStopped: false, isAdopted: false, ...change } as RecordedContainer;
  return { isUsable: true, needsRewrite: false, version: VERSION, container };
}

function local(state: string, version = VERSION): ContainerDetails {
  const labels: ContainerDetails['labels'] = { [LABELS.version]: String(version) };
  return { id: 'here', state, labels, isInterrupted: false } as ContainerDetails;
}

/** One check for each row of the manual's table, by the row's first cell. */
const ROWS: Readonly<Record<string, () => void>> = {
  'No container, or an older version': () => {
    expect(planAction(record(), null).kind).toBe('deploy');
    expect(planAction(record(), local('running', VERSION - 1), VERSION - 1).kind).toBe('deploy');
    expect(planRepair(record(), local('running', VERSION - 1)).kind).toBe('keep');
  },
  'The recorded version, which has since run on another host': () => {
    expect(planAction(record({ id: 'elsewhere' }), local('exited')).kind).toBe('start');
    expect(planAction(record({ id: 'elsewhere' }), local('running')).kind).toBe('adopt');
    expect(planRepair(record({ id: 'elsewhere' }), local('running'))).toEqual({ kind: 'write', record: record() });
  },
  'A newer version, or a running container without a record': () => {
    const newer = local('running', VERSION + 1);
    expect(planAction(record(), newer).kind).toBe('keep');
    expect(planAction({ ...record(), container: null }, newer).kind).toBe('keep');
    expect(planRepair(record(), newer).kind).toBe('describe');
    expect(planRepair(undefined, newer).kind).toBe('describe');
  },
  'A container that ended or was stopped by hand while this host led': () => {
    const stopped = record({ isStopped: true });
    expect(planAction(record(), local('exited'), VERSION).kind).toBe('keep');
    expect(planRepair(record(), local('exited'))).toEqual({ kind: 'write', record: stopped });
    expect(planAction(stopped, local('exited')).kind).toBe('adopt');
    expect(planAction(stopped, null).kind).toBe('leave-stopped');
    expect(planRepair(stopped, local('running'))).toEqual({ kind: 'write', record: record() });
  },
  'A container that died with the engine (exit code 255)': () => {
    const dead = { ...local('exited'), isInterrupted: true };
    expect(planAction(record(), dead).kind).toBe('start');
    expect(planAction(record(), dead, VERSION).kind).toBe('keep');
    expect(planRepair(record(), dead).kind).toBe('keep');
  },
  'A container that was removed by hand': () => {
    expect(planAction(record(), null, VERSION).kind).toBe('keep');
    expect(planRepair(record(), null).kind).toBe('keep');
    expect(planAction(record(), null).kind).toBe('deploy');
  },
  'A container that was removed from the environment': () => {
    expect(planAction({ ...record(), container: null }, local('running', VERSION - 1)).kind).toBe('remove');
  },
};

describe('the plan for a container', () => {
  it("is tested for every row of the manual's table", () => {
    const paragraphs = readFileSync(MANUAL, 'utf8').split('\n\n');
    const rows = paragraphs.find((text) => text.startsWith('| What it finds |'))?.split('\n') ?? [];
    expect(rows.slice(2).map((row) => row.split('|')[1]?.trim())).toEqual(Object.keys(ROWS));
  });

  it.each(Object.entries(ROWS))('follows the manual for: %s', (_, check) => check());

  it('replaces an unusable record only from a container that is as new', () => {
    const unusable = { isUsable: false, version: VERSION, problem: 'It is not valid JSON.' } as const;
    expect(planRepair(unusable, local('running')).kind).toBe('describe');
    expect(planRepair(unusable, local('running', VERSION - 1)).kind).toBe('unusable');
  });
});
