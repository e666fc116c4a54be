import type { NodeId } from '@hypersync/interface';
import {
  isIdentifyingCall,
  releasedPeerFeatureVersion,
  releasedPluginFeatureVersion,
} from '@hypersync/manifest/builds';
import type { FeatureSupport, PeerMessage, Progress } from '../epoch/peer-messages.ts';

/** What one process of a peer has shown of its build. */
interface PeerProcess {
  readonly run: number;
  declared?: FeatureSupport;
  versions?: Pick<Progress, 'runtime' | 'plugin'>;
  hasMadeIdentifyingCall: boolean;
}

/** Tracks what the peers' builds support. Each process of a peer starts afresh, because it may be a rollback. */
export class PeerBuilds {
  readonly #processes = new Map<NodeId, PeerProcess>();

  /** Call with every control message. */
  observe(from: NodeId, message: PeerMessage): void {
    if (message.t === 'supports') {
      this.#track(from, message.run).declared = { runtime: message.runtime, plugin: message.plugin };
    } else if (message.t === 'progress') {
      this.#track(from, message.run).versions = message;
    } else if (message.t === 'call' && isIdentifyingCall(message.topic)) {
      const known = this.#processes.get(from);
      if (known !== undefined) known.hasMadeIdentifyingCall = true;
    }
  }

  /** Returns what a peer has declared, or null if it has not. */
  declarationOf(peer: NodeId): FeatureSupport | null {
    return this.#processes.get(peer)?.declared ?? null;
  }

  /** Returns what a peer that runs `mechanism` supports, or null if it has neither declared nor reported anything. */
  supportOf(peer: NodeId, mechanism: string): FeatureSupport | null {
    const known = this.#processes.get(peer);
    if (known?.declared !== undefined) return known.declared;
    if (known?.versions === undefined) return null;
    return {
      runtime: releasedPeerFeatureVersion(known.versions.runtime, known.hasMadeIdentifyingCall),
      plugin: releasedPluginFeatureVersion(mechanism, { version: known.versions.plugin, files: [] }),
    };
  }

  #track(peer: NodeId, run: number): PeerProcess {
    const known = this.#processes.get(peer);
    if (known?.run === run) return known;
    const started = { run, hasMadeIdentifyingCall: false };
    this.#processes.set(peer, started);
    return started;
  }
}
