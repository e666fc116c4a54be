import { invariant } from '@hypersync/base';
import type { Work } from '../../machine/work.ts';
import { Keyspace, type Usage } from './keyspace.ts';
import { offsetOf, SEGMENT_SPAN, viewRecord, type Locator, type LogRecord, type RecordView } from '../model/record.ts';
import { Relocations } from '../log/relocations.ts';

/**
 * The key space of a store, which can be read while a command is paused. During a pause, its revision and its usage are
 * those from before the command. The command's records all have later revisions, so a read at the current revision sees
 * none of them. `get`, and `scan` without a revision, do see them and are meant for commands.
 */
export class IsolatedKeyspace extends Keyspace {
  readonly relocations = new Relocations();
  /** The usage from before the paused command; null if none is paused. */
  #committedUsage: Usage | null = null;

  /** Whether the log may have records of a later revision than the current one. */
  get hasUncommitted(): boolean {
    return this.#committedUsage !== null;
  }

  override get usage(): Usage {
    return this.#committedUsage ?? super.usage;
  }

  override recordAt(locator: Locator): LogRecord | null {
    return super.recordAt(this.relocations.find(locator) ?? locator);
  }

  /** Returns a record that a scan has just found, without copying it. The next read may overwrite it. */
  viewAt(found: Locator): RecordView {
    const { log } = this;
    const locator = this.relocations.find(found) ?? found;
    const number = Math.floor(locator / SEGMENT_SPAN);
    const segment = log.segment(number);
    invariant(segment !== undefined || number === Math.floor(log.end / SEGMENT_SPAN), 'a visible key has a record');
    const offset = offsetOf(locator);
    const { start, bytes } = log.readRecordBytes(segment, offset, Number.POSITIVE_INFINITY, true);
    return this.dated(viewRecord(bytes, offset - start));
  }

  /** Runs a command, and hides its changes whenever it pauses. */
  *isolate<T>(command: Work<T>): Work<T> {
    const { state, usage } = this;
    const committed = state.revision;
    for (;;) {
      const step = command.next();
      if (step.done === true) return step.value;
      const { revision } = state;
      // A restore takes effect in one step and ends the earlier history. What remains of its command changes no key.
      if (state.active.revision <= committed) {
        state.revision = committed;
        this.#committedUsage = usage;
      }
      yield step.value;
      state.revision = revision;
      this.#committedUsage = null;
    }
  }
}
