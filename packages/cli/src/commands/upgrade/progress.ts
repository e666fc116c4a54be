import type { UpgradeStatus } from '@hypersync/api/rest';
import type { UpgradeStep } from '@hypersync/host';
import { plain } from '../../report.ts';
import { isInProgress, upgradeSentences } from './format.ts';

/** What each step means, worded to follow the name of a member. */
const STEPS: Readonly<Record<UpgradeStep, string>> = {
  preparing: 'is preparing the release',
  prepared: 'is prepared',
  restarting: 'is restarting',
  soaking: 'has restarted and must now stay healthy',
  upgraded: 'is upgraded',
  reverting: 'is rolling back',
  reverted: 'has rolled back',
  unchanged: 'is unchanged',
};

/** Prints one line for each change in an upgrade. */
export class ProgressPrinter {
  readonly #print: (line: string) => void;
  readonly #steps = new Map<string, UpgradeStep>();
  #sentences: readonly string[] = [];

  constructor(print: (line: string) => void) {
    this.#print = print;
  }

  update({ upgrade, members }: UpgradeStatus): void {
    for (const { id, step } of members) {
      if (step === null || step === this.#steps.get(id)) continue;
      this.#steps.set(id, step);
      this.#print(plain(`  Node "${id}" ${STEPS[step]}.`));
    }
    // The outcome is the result of the command, and is printed as that.
    if (upgrade === null || !isInProgress(upgrade)) return;
    const sentences = upgradeSentences(upgrade);
    for (const sentence of sentences) if (!this.#sentences.includes(sentence)) this.#print(sentence);
    this.#sentences = sentences;
  }
}
