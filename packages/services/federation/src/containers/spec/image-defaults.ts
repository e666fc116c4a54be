/**
 * @file Separates a container's own settings from its image's defaults when the image is gone, by a label that names
 * the former.
 */
import type { Config } from '../engine/api.ts';
import type { ContainerDetails } from '../engine/container.ts';
import { LABELS, parseList } from '../engine/labels.ts';
import { filterEntries, IMAGE_FIELDS, variableName } from './spec.ts';

/** Returns the settings that a container took from its image, or null if the container lacks the label. */
export function defaultsFromLabel({ config, labels }: ContainerDetails): Config | null {
  if (labels[LABELS.explicit] === undefined) return null;
  const explicit = new Set(parseList(labels[LABELS.explicit]));
  const isDefaultIn = (field: string) => (key: string) => !explicit.has(`${field}.${key}`);
  return {
    ...filterEntries(config, (field) => IMAGE_FIELDS.includes(field) && !explicit.has(field)),
    Env: (config.Env ?? []).filter((entry) => !explicit.has(`Env.${variableName(entry)}`)),
    Labels: filterEntries(config.Labels, isDefaultIn('Labels')),
    Healthcheck: filterEntries(config.Healthcheck, isDefaultIn('Healthcheck')),
    // The label of version 0.3.0 says nothing about ports, so they all count as the container's.
    ExposedPorts: explicit.has('ExposedPorts') ? filterEntries(config.ExposedPorts, isDefaultIn('ExposedPorts')) : {},
  };
}
