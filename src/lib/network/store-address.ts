/** Whether a text names a folder in a bucket, and not a path: "s3://BUCKET/FOLDER", "gs://…" or "az://…". */
export function isStoreAddress(text: string): boolean {
  return /^(?:s3|gs|az):\/\//.test(text);
}
