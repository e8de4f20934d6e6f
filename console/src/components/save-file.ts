/** Saves a text or bytes as a file of the user, without a request to the vault. */
export function saveFile(name: string, content: BlobPart): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([content], { type: 'application/octet-stream' }));
  link.download = name.replace(/[^\w.@-]+/g, '_');
  link.click();
  // The URL is revoked later, because the browser needs it until it has read the content.
  setTimeout(() => URL.revokeObjectURL(link.href), 10_000);
}
