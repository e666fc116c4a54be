/** @file What the generated pages of the manual share. */
import { writeFileSync } from 'node:fs';
import { availableParallelism, cpus } from 'node:os';

export function writeToManual(name: string, text: string): void {
  writeFileSync(new URL(`../../docs/benchmarks/${name}`, import.meta.url), text);
}

export function markdownTable(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
  return [line(head), `|${'---|'.repeat(head.length)}`, ...rows.map(line)].join('\n');
}

export const describeMachine = (): string => `${availableParallelism()} cores (${cpus()[0]?.model.trim()})`;
