import type { ValidateFunction } from 'ajv';

export declare const NODE_VALIDATORS: Readonly<Record<'node-configuration', ValidateFunction>>;
