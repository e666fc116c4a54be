import { canonicalJson, codes, HyperSyncError, LIMITS, parseJson, toUtf8, type JsonValue } from '@hypersync/base';
import type { Context } from './context.ts';
import { writeOutput } from './output-file.ts';
import type { Plan } from './plan.ts';

/** A saved plan as it was read: of this kind, its contents not yet believed. */
type Saved = Readonly<Record<string, JsonValue>> & { readonly tier: string };

export function savePlan(context: Context, path: string, plan: Plan): void {
  const saved = { ...plan, root: context.settings.root };
  writeOutput(context, path, toUtf8(`${JSON.stringify(saved, null, 2)}\n`));
}

/** The tier and registry of a saved plan, and the comparison that decides whether it still is what would be done. */
export function loadPlan(
  { environment, settings }: Context,
  path: string,
): { readonly tier: string; readonly require: (plan: Plan) => void } {
  const saved = readSaved(environment.fs, path);
  if (saved['root'] !== settings.root) {
    throw new HyperSyncError(
      codes.stalePlan,
      `${path} was made for ${JSON.stringify(saved['root'])}, not for ${settings.root}.`,
    );
  }
  return {
    tier: saved.tier,
    require: (plan) => {
      const differs = differences(saved, { ...plan, root: settings.root });
      if (differs.length === 0) return;
      throw new HyperSyncError(
        codes.stalePlan,
        `${path} cannot be applied exactly: ${differs.join(', ')} changed since.`,
        {
          details: { changed: differs },
        },
      );
    },
  };
}

function readSaved(fs: Context['environment']['fs'], path: string): Saved {
  let bytes: Uint8Array;
  try {
    bytes = fs.readFile(path, LIMITS.manifestBytes);
  } catch (cause) {
    throw new HyperSyncError(codes.fileUnreadable, `The plan ${path} cannot be read: ${(cause as Error).message}.`, {
      cause,
    });
  }
  try {
    const limits = { maxBytes: LIMITS.manifestBytes, maxDepth: 8, source: path };
    const value = parseJson(bytes, limits) as Saved | null;
    if (value?.['kind'] === 'plan' && value['schemaVersion'] === 1 && typeof value.tier === 'string') return value;
  } catch (cause) {
    throw new HyperSyncError(codes.invalidPlanFile, `${path}: ${(cause as Error).message}`, { cause });
  }
  throw new HyperSyncError(codes.invalidPlanFile, `${path} is not a saved plan.`);
}

/** Warnings are about the machine and the day, not about what is done. */
function differences(saved: Saved, now: Readonly<Record<string, unknown>>): readonly string[] {
  const keys = new Set([...Object.keys(saved), ...Object.keys(now)]);
  keys.delete('warnings');
  const text = (value: unknown): string => (value === undefined ? '' : canonicalJson(value as JsonValue));
  return [...keys].filter((key) => text(saved[key]) !== text(now[key]));
}
