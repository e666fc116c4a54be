import { endOfTurn } from '@hypersync/base/event-loop';
import type { Application, ApplicationRules } from '../machine/application.ts';
import { readVerified, refOf, type BlobRef, type BlobStore } from './blob-store.ts';

/** Stores a blob durably, unless it exists. */
export type WriteBlob = (ref: BlobRef, bytes: Uint8Array) => Promise<void>;

/** A machine's state at one position. Later commands do not affect it. */
export interface Capture {
  readonly meta: Uint8Array;
  /**
   * Writes the blobs that are not stored yet, and returns all blobs of the state. After a failure it may be called
   * again, unless a command has been applied since the capture.
   */
  persist(write: WriteBlob): Promise<readonly BlobRef[]>;
  /** Called once the checkpoint is durable. The next capture is persisted only after this has finished. */
  settle(): Promise<void>;
}

/** How a state machine is saved to checkpoints and loaded from them. Equal states must give equal captures. */
export interface Persistence {
  /** A checkpoint is due after this many decisions or bytes of decisions. */
  readonly interval: { readonly decisions: number; readonly bytes: number };
  /** Whether a checkpoint is due sooner. It must depend only on the replicated state. */
  readonly isCheckpointDue: boolean;
  capture(): Capture;
  /** Replaces the state with a stored one. */
  open(meta: Uint8Array, blobs: readonly BlobRef[]): Promise<void>;
}

/** Returns the persistence of an application's state machine. Each chunk is one blob. */
export function applicationPersistence(application: Application, blobs: BlobStore): Persistence {
  return {
    interval: { decisions: 65_536, bytes: 32 * 1024 * 1024 },
    isCheckpointDue: false,
    capture: () => captureApplication(application),
    open: (_meta, refs) => application.open(chunksOf(blobs, refs)),
  };
}

/** Captures an application's state, in the form that it has under the given rules. */
export function captureApplication(application: Application, rules: ApplicationRules = application.rules): Capture {
  let unread: ReturnType<Application['chunks']> | null = application.chunks(rules);
  const persist = async (write: WriteBlob): Promise<readonly BlobRef[]> => {
    const chunks = unread ?? application.chunks(rules);
    unread = null;
    const refs: BlobRef[] = [];
    for await (const chunk of chunks) {
      const ref = refOf(chunk);
      await write(ref, chunk);
      refs.push(ref);
    }
    return refs;
  };
  return { meta: new Uint8Array(), persist, settle: async () => {} };
}

/** Reads and verifies stored chunks. */
export async function* chunksOf(blobs: BlobStore, refs: readonly BlobRef[]): AsyncGenerator<Uint8Array> {
  for (const ref of refs) {
    yield new Uint8Array(readVerified(blobs, ref));
    // Let the node answer its peers between chunks.
    await endOfTurn();
  }
}
