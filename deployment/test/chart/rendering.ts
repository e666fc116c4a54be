/** @file Renders the chart without a cluster. */
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { CHART, outputOf } from '../programs.ts';

/** Kubernetes reads YAML 1.1. */
// oxlint-disable-next-line typescript/no-explicit-any
export const objectsIn = (text: string): any[] => parseAllDocuments(text, { version: '1.1' }).map((one) => one.toJS());

/** Renders the release `hs` in the namespace `ours`. */
export const template = (values: object, chart: string = CHART, ...flags: readonly string[]): string =>
  outputOf(['helm', 'template', 'hs', chart, '--namespace=ours', '--values=-', ...flags], JSON.stringify(values));

/** Returns an empty folder that is deleted after the test. */
export function scratchFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'chart-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** Returns a folder with a copy of the chart at `path`. */
export function copyChart(path: string): string {
  const folder = scratchFolder();
  cpSync(CHART, join(folder, path), { recursive: true });
  return folder;
}
