/** @file One interface over a folder, an S3-compatible bucket and an Azure Blob container. */
export {};
