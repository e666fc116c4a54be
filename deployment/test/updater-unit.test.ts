import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { readCommandLine } from '../../installer/src/program.ts';
import { PACKAGE_DIR } from './programs.ts';

const UPDATER_UNIT = readFileSync(join(PACKAGE_DIR, 'systemd/hypersync-updater@.service'), 'utf8');
const NODE_UNIT = readFileSync(join(PACKAGE_DIR, 'systemd/hypersync@.service'), 'utf8');

/** Returns the words of a unit's ExecStart for the instance `a`. */
function commandOf(unit: string): string[] {
  const [, line = ''] = /^ExecStart=(.*)$/m.exec(unit.replaceAll('\\\n', ' ').replaceAll('%i', 'a')) ?? [];
  return [...line.matchAll(/"([^"]*)"|\S+/g)].map(([word, quoted]) => quoted ?? word);
}

function optionOf(unit: string, name: string): string {
  const words = commandOf(unit);
  expect(words).toContain(name);
  return words[words.indexOf(name) + 1] ?? '';
}

describe("the updater's unit", () => {
  it("names the file and the data directory of the node's unit", () => {
    expect(optionOf(UPDATER_UNIT, '--node')).toBe(optionOf(NODE_UNIT, '--config'));
    expect(optionOf(UPDATER_UNIT, '--data-dir')).toBe(optionOf(NODE_UNIT, '--data-dir'));
  });

  it('passes only flags that the installer accepts', () => {
    const errors: string[] = [];
    const output = { write: (text: string) => errors.push(text) };
    const commandLine = readCommandLine(commandOf(UPDATER_UNIT).slice(1), output, output);
    expect(errors).toEqual([]);
    expect(commandLine).toMatchObject({ request: { name: 'updater' }, flags: { root: '/var/lib/hypersync' } });
  });

  it('does not depend on the node, and restarts without a limit', () => {
    expect(UPDATER_UNIT).not.toMatch(/^(?!ExecStart)\w+=.*hypersync@/m);
    expect(UPDATER_UNIT).toMatch(/^Restart=always$/m);
    expect(UPDATER_UNIT).toMatch(/^StartLimitIntervalSec=0$/m);
  });
});

it('every unit gives systemd its variables through the same check', () => {
  const checks = globSync('{systemd,registry,cloud}/**/*.{service,conf}', { cwd: PACKAGE_DIR }).flatMap((name) => {
    const unit = readFileSync(join(PACKAGE_DIR, name), 'utf8').replaceAll('\\\n', ' ');
    return [...unit.matchAll(/^(.*)\nEnvironmentFile=-?(.*)$/gm)].map(([, before = '', file]) => {
      const [, check, copy] = /^ExecStartPre=-?\+(.*) \/etc\/\S+ (\S+)$/.exec(before) ?? [];
      expect(copy, name).toBe(file);
      return check;
    });
  });
  expect(new Set(checks).size).toBe(1);
});
