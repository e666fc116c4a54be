import { steps, unprovenEpochSteps } from '@hypersync/base/steps';
import type { IdentityAlarm, IdentityChange } from '../epoch/identity.ts';
import type { EventDescription } from './event-description.ts';

/** Explains an alarm to the operator, with the steps to take. */
export function describeAlarm({ kind, peer }: IdentityAlarm): string {
  switch (kind) {
    case 'foreign-cluster':
      return `Node "${peer}" belongs to another cluster with the same names. Stop the members of the cluster that you do not want, and copy their data directories if you need their writes. For each, ${steps().joinOther('NAME')}`;
    case 'duplicate-member':
      return `Two processes run as node "${peer}". Stop the copy, which is the one that is not at the address that hypersync members shows`;
    case 'unproven-epoch':
      return `Node "${peer}" claims that the cluster is in a later epoch, but too few of the members that this node knows confirm that. ${unprovenEpochSteps()}`;
  }
}

/** Describes a change of a node's or cluster's identity as a log event. */
export function describeIdentityChange(change: IdentityChange): EventDescription {
  const { kind: _kind, ...facts } = change;
  switch (change.kind) {
    case 'foreign-cluster':
      return { id: 'peer.foreign', level: 'error', text: describeAlarm(change), facts };
    case 'duplicate-member':
      return { id: 'peer.duplicate', level: 'error', text: describeAlarm(change), facts };
    case 'unproven-epoch':
      return { id: 'peer.unproven', level: 'error', text: describeAlarm(change), facts };
    case 'founded':
      return { id: 'cluster.founded', level: 'info', text: `The cluster has the ID ${change.clusterId}`, facts };
    case 'unrecorded': {
      const text = `The node cannot remember its cluster outside its data directory; set cluster_file to a writable path. ${change.problem}`;
      return { id: 'cluster.unrecorded', level: 'warn', text, facts };
    }
    case 'set-aside': {
      const text = `${change.problem} The node keeps its files in ${change.directory}, and asks to rejoin. Under a mechanism without a quorum, the writes in the damaged records are lost unless another member has them. Check its disk`;
      return { id: 'log.set-aside', level: 'error', text, facts };
    }
    case 'kept': {
      const text = `The cluster has begun epoch ${change.epoch} without this node's log, so the cluster lacks the writes that only this node had. Shortly after it has entered that epoch, it moves its former files to the folder before-recovery of its data directory. To save those writes, follow "Read a kept log" in the manual: make a new data directory from a copy of the files, start the node on it without a network, and run hypersync snapshot save`;
      return { id: 'log.kept', level: 'warn', text, facts };
    }
    case 'waiting':
      return { id: 'node.waiting', level: 'warn', text: change.message, facts: {} };
    case 'rejoined': {
      const text = `Node "${change.member}" was readmitted without its earlier state, and votes again from epoch ${change.epoch}`;
      return { id: 'member.rejoined', level: 'warn', text, facts };
    }
  }
}
