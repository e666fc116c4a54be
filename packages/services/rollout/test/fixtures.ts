import type { Answer, Report } from '../src/members.ts';
import type { Pod } from '../src/pods.ts';
import { podNames, type Member } from '../src/record.ts';
import type { Claim } from '../src/volumes.ts';

export const ids = (count: number) => podNames('hs', count);
export const membersOf = (count: number): Member[] =>
  ids(count).map((id) => ({ id, address: `${id}.hs-peers:7000`, weight: 1, publicKey: id }));

export const SILENT: Answer = { kind: 'none', problem: 'It is denied.' };
export const OUTSIDE: Answer = { kind: 'outside' };

export function report(node: string, changes: Partial<Report> = {}): Report {
  return {
    node,
    clusterId: 'ours',
    epoch: 1,
    mechanism: 'raft',
    members: membersOf(3),
    isFounded: true,
    isReady: true,
    isMigrating: false,
    needsRaise: false,
    leader: 'hs-0',
    up: ids(3),
    mayStillFail: 1,
    minMembers: 1,
    ...changes,
  };
}

export const answer = (node: string, changes?: Partial<Report>): Answer => ({
  kind: 'report',
  report: report(node, changes),
});

/** Returns healthy pods, with the changes for all of them and those for single ordinals. */
export function podsOf(count: number, all: Partial<Pod> = {}, each: Record<number, Partial<Pod>> = {}): Pod[] {
  return ids(count).map((name, i) => ({
    name,
    id: name,
    uid: `uid-${i}`,
    answer: answer(name),
    isCurrent: true,
    predatesChange: false,
    isTerminating: false,
    isReady: true,
    steadySeconds: 600,
    wasReady: true,
    wasBlank: false,
    isGuarded: true,
    node: 'running',
    restarts: 0,
    failure: null,
    delay: null,
    ...all,
    ...each[i],
  }));
}

export const claim = (name: string, storage: string, status: Partial<Claim['status']> = {}): Claim => ({
  metadata: { name, uid: name },
  spec: { storageClassName: 'standard', resources: { requests: { storage } } },
  status: { phase: 'Bound', capacity: { storage }, ...status },
});
