/** Hands a file to the visitor, as a download. */
export function saveBytes(bytes: Uint8Array | Uint8Array[] | string, name: string, media = 'application/octet-stream'): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([bytes].flat() as BlobPart[], { type: media }));
  link.download = name;
  link.click();
  // Phones ask first whether to save it, and read it only then.
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
