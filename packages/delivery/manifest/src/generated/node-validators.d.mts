import type { ValidateFunction } from 'ajv';
import type { NodeDocuments } from '../documents.ts';

export declare const NODE_VALIDATORS: Readonly<Record<keyof NodeDocuments, ValidateFunction>>;
