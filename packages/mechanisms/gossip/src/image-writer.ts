import type { FrontierCut, SessionTable, StableOutput, Vector } from '@hypersync/consensus-kit';
import type { Epoch, NodeId } from '@hypersync/interface';
import * as image from './image.ts';
import type { Rumour } from './rumour.ts';

/** Persists changes to the in-memory state. See `image.ts` for the records. */
export class ImageWriter {
  readonly #output: StableOutput<'convergent'>;

  constructor(output: StableOutput<'convergent'>) {
    this.#output = output;
  }

  meta(epoch: Epoch, members: readonly NodeId[]): void {
    this.#output.put(image.META, image.encodeMeta(epoch, members));
  }

  incarnation(incarnation: number): void {
    this.#output.put(image.INCARNATION, image.encodeIncarnation(incarnation));
  }

  clock(frontier: Vector, delivered: Vector): void {
    this.#output.put(image.CLOCK, image.encodeClock(frontier, delivered));
  }

  rumour(rumour: Rumour): void {
    this.#output.put(image.rumourKey(rumour), image.encodeRumour(rumour));
  }

  forget(rumours: readonly Rumour[]): void {
    for (const rumour of rumours) this.#output.delete(image.rumourKey(rumour));
  }

  session(sessions: SessionTable, { session, sequence }: Rumour, receipt: Uint8Array): void {
    const { record, evicted } = sessions.note(session, sequence, receipt);
    this.#output.put(image.sessionKey(session), record);
    if (evicted !== null) this.#output.delete(image.sessionKey(evicted));
  }

  cut(cut: FrontierCut): void {
    this.#output.put(image.CUT, image.encodeCut(cut));
  }
}
