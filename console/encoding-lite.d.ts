// The package's own declarations load Node's globals, which would hide their use in code for browsers.
export function getBOMEncoding(bytes: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' | null;
