import type { ValidateFunction } from 'ajv';

export declare const ACCESS_VALIDATORS: Readonly<Record<'access-policy', ValidateFunction>>;
