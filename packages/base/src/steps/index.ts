/**
 * @file Gives messages the commands that work where they are printed, as in `To renew it, ${steps().renewMember}.` A
 * process has one site, which its program sets at the start.
 */
import { composeSteps, podSteps, withContainerSettings } from './containers.ts';
import { enrolledSteps, PROCESS_STEPS, serviceSteps } from './hosts.ts';
import type { Site } from './site.ts';
import type { Steps } from './steps.ts';

export { findSite, type Site } from './site.ts';

let find = (): Site => ({ kind: 'process' });
let found: Site | null = null;

/** Sets the site of this process, until the result is disposed of. It is looked up when a message first needs it. */
export function useSite(lookUp: () => Site): Disposable {
  const before = find;
  [find, found] = [lookUp, null];
  return { [Symbol.dispose]: () => void ([find, found] = [before, null]) };
}

export const site = (): Site => (found ??= find());

export function steps(at: Site = site()): Steps {
  switch (at.kind) {
    case 'process':
      return PROCESS_STEPS;
    case 'service':
      return serviceSteps(at.node, at.configuration);
    case 'enrolled':
      return enrolledSteps(at.node);
    case 'compose':
      return composeSteps(at.node);
    case 'pod':
      return podSteps(at.node, at.namespace);
  }
}

/** Makes a sentence of a step. */
export const sentence = (step: string): string => `${step.charAt(0).toUpperCase()}${step.slice(1)}.`;

/** Replaces the installer's commands in advice that was written for a host, such as the hint of an error code. */
export function adaptCommands(advice: string): string {
  return steps().installer.reduce((text, [mention, replacement]) => text.replaceAll(mention, replacement), advice);
}

/** Like `adaptCommands`, for the installer's own advice, in which a flag without a command is the installer's too. */
export function adaptInstallerAdvice(advice: string): string {
  const { kind } = site();
  return kind === 'compose' || kind === 'pod' ? withContainerSettings(kind, adaptCommands(advice)) : advice;
}
