/** @file The one record of what a peer has last announced about its build, its progress and its health. */
import {
  isIdentifyingCall,
  releasedPeerFeatureVersion,
  releasedPluginFeatureVersion,
} from '@hypersync/manifest/builds';
import type { Vitals } from '../epoch/messages/vitals.ts';
import type { FeatureSupport, FrontierReport, PeerMessage, Progress, StartHistory } from '../epoch/peer-messages.ts';

/**
 * What one process of a peer has revealed about its build. Nothing carries over to the peer's next process, which may
 * have been rolled back.
 */
interface Build {
  readonly run: number;
  readonly declared?: FeatureSupport;
  readonly versions?: Pick<Progress, 'runtime' | 'plugin'>;
  readonly hasMadeIdentifyingCall?: boolean;
}

/**
 * The last announcements of one peer. A field is missing until the peer has sent it. Nodes of release 0.1.0 send none.
 */
export interface PeerStatus {
  readonly build?: Build;
  /** `at` is the time of its arrival. */
  readonly progress?: Progress & { readonly at: number };
  readonly starts?: StartHistory;
  readonly frontier?: FrontierReport;
  readonly vitals?: Vitals & { readonly at: number };
}

/** Returns the status after a control message, or the same object if the message says nothing about the build. */
export function withBuild(status: PeerStatus, message: PeerMessage): PeerStatus {
  const { build } = status;
  const ofRun = (run: number): Build => (build?.run === run ? build : { run });
  if (message.t === 'supports') {
    const { run, runtime, plugin } = message;
    return { ...status, build: { ...ofRun(run), declared: { runtime, plugin } } };
  }
  if (message.t === 'progress') return { ...status, build: { ...ofRun(message.run), versions: message } };
  const identifiesBuild = message.t === 'call' && build !== undefined && isIdentifyingCall(message.topic);
  return identifiesBuild ? { ...status, build: { ...build, hasMadeIdentifyingCall: true } } : status;
}

/** Returns what a peer that runs `mechanism` supports, or null if it has neither declared nor reported anything. */
export function supportOf({ build }: PeerStatus, mechanism: string): FeatureSupport | null {
  if (build?.declared !== undefined) return build.declared;
  if (build?.versions === undefined) return null;
  return {
    runtime: releasedPeerFeatureVersion(build.versions.runtime, build.hasMadeIdentifyingCall === true),
    plugin: releasedPluginFeatureVersion(mechanism, { version: build.versions.plugin, files: [] }),
  };
}
