import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { mechanismPath, simulatedMechanisms } from './simulations.ts';

/** Formats the lines of a summary page from the results of all mechanisms. */
type Render<Ledger> = (ledgers: readonly (readonly [mechanism: string, ledger: Ledger])[]) => readonly string[];

/**
 * The recorded results of one kind of long search: a JSON file per mechanism and a summary page in this directory. The
 * results depend only on the code, not on the machine.
 */
export class LedgerFiles<Ledger> {
  readonly #name: string;
  readonly #render: Render<Ledger>;
  readonly page: URL;

  /**
   * @param name The name of the JSON file in each mechanism's `test/` directory.
   * @param page The file name of the summary page.
   */
  constructor(name: string, page: string, render: Render<Ledger>) {
    this.#name = name;
    this.#render = render;
    this.page = new URL(page, import.meta.url);
  }

  #path(mechanism: string): string {
    return mechanismPath(mechanism, 'test', this.#name);
  }

  /** Reads a mechanism's recorded results. Returns null if there are none. */
  read(mechanism: string): Ledger | null {
    const path = this.#path(mechanism);
    return existsSync(path) ? (JSON.parse(readFileSync(path, 'utf8')) as Ledger) : null;
  }

  write(mechanism: string, ledger: Ledger): void {
    writeFileSync(this.#path(mechanism), `${JSON.stringify(ledger, null, 2)}\n`);
    writeFileSync(this.page, this.text());
  }

  /** Returns the content of the summary page. */
  text(): string {
    const ledgers = simulatedMechanisms().flatMap((mechanism) => {
      const ledger = this.read(mechanism);
      return ledger === null ? [] : [[mechanism, ledger] as const];
    });
    return `${this.#render(ledgers).join('\n')}\n`;
  }
}
