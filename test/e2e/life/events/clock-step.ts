import { setTimeout as pause } from 'node:timers/promises';
import type { LifeEvent } from '../life.ts';

const STEP_MS = 3_600_000;
/** A node reads the offset of its clock ten times a second. */
const NOTICE_MS = 200;

/** One member's clock jumps an hour ahead, and is set right after the features have been checked. */
export const clockStep: LifeEvent = {
  name: 'clock-step',
  async happen(life) {
    const { id, host } = life.pickMember();
    life.note(`  the clock of "${id}" is ahead`);
    host.setClockAhead(STEP_MS);
    await pause(NOTICE_MS);
    await life.check();
    life.workload.resume();
    life.note(`  the clock of "${id}" is set back`);
    host.setClockAhead(0);
    await pause(NOTICE_MS);
  },
};
