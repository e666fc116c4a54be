import type { ValidateFunction } from 'ajv';

export declare const FEDERATION_VALIDATORS: Readonly<Record<'federation-configuration', ValidateFunction>>;
